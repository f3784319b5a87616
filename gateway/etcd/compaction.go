package etcd

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
)

const (
	compactMethod  = "/etcdserverpb.KV/Compact"
	compactTimeout = 5 * time.Second
)

// compactions has each cluster's revision at the previous compaction of the home cluster (the default route's).
type compactions struct {
	mu        sync.Mutex
	revisions map[*backend.Cluster]int64
}

// compactOthers compacts the other routes' clusters after a client has compacted the home cluster. The client's
// revision means nothing there, so each keeps the history since the previous compaction, as with kube-apiserver.
func (e *exchange) compactOthers(ctx context.Context, table *routing.Table) {
	e.compactions.mu.Lock()
	defer e.compactions.mu.Unlock()
	next := map[*backend.Cluster]int64{}
	for _, cluster := range table.Others() {
		revision, err := e.compact(ctx, cluster, e.compactions.revisions[cluster])
		next[cluster] = revision
		if err != nil {
			slog.Warn("Failed to compact the cluster of a route", "error", err)
		}
	}
	e.compactions.revisions = next
}

// compact compacts to a revision unless that is 0. It returns the next revision to use, also after an error.
func (e *exchange) compact(ctx context.Context, cluster *backend.Cluster, revision int64) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, compactTimeout)
	defer cancel()
	var status pb.StatusResponse
	if err := cluster.Call(ctx, "/etcdserverpb.Maintenance/Status", e.caller, &pb.StatusRequest{}, &status); err != nil {
		return revision, err
	}
	var err error
	if revision > 0 {
		err = cluster.Call(ctx, compactMethod, e.caller, &pb.CompactionRequest{Revision: revision}, &pb.CompactionResponse{})
	}
	if errors.Is(err, rpctypes.ErrGRPCCompacted) { // Another replica or client has already compacted it.
		err = nil
	}
	return status.Header.GetRevision(), err
}
