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

// compactions has each cluster's revision at the previous compaction of the home cluster.
type compactions struct {
	mu        sync.Mutex
	revisions map[*backend.Cluster]int64
}

// compactOthers follows a compaction of the home cluster, whose revision means nothing in the others. As kube-apiserver
// does, it keeps the history of one interval. A cluster that fails gets the next compaction.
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

// compact compacts to a revision unless that is 0, and returns the revision for the next time.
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
	if errors.Is(err, rpctypes.ErrGRPCCompacted) { // Another replica or client has been there.
		err = nil
	}
	return status.Header.GetRevision(), err
}
