//go:build !linux

package database

import bolt "go.etcd.io/bbolt"

func releasePages(*bolt.Tx) {}

func requestPages(*bolt.Tx, extent) {}
