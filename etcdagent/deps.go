//go:build tools

package etcdagent

import (
	_ "filippo.io/age"
	_ "github.com/klauspost/compress/zstd"
	_ "github.com/minio/minio-go/v7"
	_ "go.etcd.io/bbolt"
	_ "go.etcd.io/etcd/etcdutl/v3/snapshot"
	_ "go.etcd.io/etcd/server/v3/etcdserver"
)
