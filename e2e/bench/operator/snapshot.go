package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"

	clientv3 "go.etcd.io/etcd/client/v3"
	clientsnapshot "go.etcd.io/etcd/client/v3/snapshot"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
)

func (r *benchRun) snapshotFile() string {
	return filepath.Join(r.snapshots, fmt.Sprintf("tenants-%d.db", r.tenants))
}

// restoreSnapshot fills etcd's data directory, if an earlier run has saved a fleet of this size.
func (r *benchRun) restoreSnapshot(dataDir string) (restored bool, _ error) {
	if _, err := os.Stat(r.snapshotFile()); r.snapshots == "" || errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	log.Printf("restoring %s", r.snapshotFile())
	const peerURL = "http://localhost:2380"
	return true, snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath: r.snapshotFile(), OutputDataDir: dataDir,
		Name: "default", PeerURLs: []string{peerURL}, InitialCluster: "default=" + peerURL,
	})
}

func (r *benchRun) saveSnapshot(ctx context.Context) error {
	if r.snapshots == "" || r.restored {
		return nil
	}
	log.Printf("saving %s", r.snapshotFile())
	config := clientv3.Config{Endpoints: []string{r.metaCluster.Env.ControlPlane.Etcd.URL.String()}, Logger: zap.NewNop()}
	_, err := clientsnapshot.SaveWithVersion(ctx, zap.NewNop(), config, r.snapshotFile())
	return err
}
