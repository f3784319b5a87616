package etcd

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

// A fence holds clients' requests during a migration's cutover. Once it is committed, all gateway replicas must agree on
// its outcome, even if the operator is gone: clients either switch to the new backend, or stay. Each replica proposes an
// outcome by trying to create the same key in the new backend. The first write wins, and every replica follows it. Clocks
// decide only when a replica proposes, so clock skew cannot make replicas disagree.

const (
	// outcomeKeyPrefix lies in the key range that migration agents neither copy nor compare. They also ignore its values,
	// which are not JSON.
	outcomeKeyPrefix = "/metapilot.io/migrations/fences/"
	txnMethod        = "/etcdserverpb.KV/Txn"
	proposalTimeout  = 2 * time.Second
	proposalRetry    = 250 * time.Millisecond
)

// outcomes has the fences that have ended, by ID.
type outcomes map[string]etcdgatewayapi.Outcome

// forRouting returns the outcomes of the fences that are still in the routing, and drops the rest.
func (o outcomes) forRouting(routing etcdgatewayapi.Routing) outcomes {
	kept := outcomes{}
	for _, f := range routing.Fences {
		if outcome := o[f.ID]; outcome != "" && f.Route != nil {
			kept[f.ID] = outcome
		}
	}
	return kept
}

// applyTo removes the fences that have ended, and adds the routes of those that have switched.
func (o outcomes) applyTo(routing etcdgatewayapi.Routing) etcdgatewayapi.Routing {
	fences := routing.Fences
	routing.Fences = nil
	for _, f := range fences {
		switch o[f.ID] {
		case etcdgatewayapi.Switched:
			routing = routing.Move(*f.Route)
		case etcdgatewayapi.Aborted:
		default:
			routing.Fences = append(routing.Fences, f)
		}
	}
	return routing
}

func (o outcomes) statuses() (all []etcdgatewayapi.FenceStatus) {
	for _, id := range slices.Sorted(maps.Keys(o)) {
		all = append(all, etcdgatewayapi.FenceStatus{
			ID: id, Committed: true, Lifted: o[id] == etcdgatewayapi.Aborted, Outcome: o[id],
		})
	}
	return all
}

// endFences proposes and applies an outcome for each committed fence that is due, until ctx ends.
func (g *gateway) endFences(ctx context.Context) {
	for ctx.Err() == nil {
		var retry <-chan time.Time
		for _, f := range g.openFences() {
			retry = time.After(proposalRetry)
			if !f.Switch && time.Now().Before(f.Deadline) {
				continue
			}
			if err := g.endFence(ctx, f); err != nil {
				slog.Error("Failed to record the outcome of a cutover; requests stay paused", "fence", f.ID,
					"backend", f.Route.Backend, "error", err)
			}
		}
		select {
		case <-g.configured:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// openFence is a committed fence without an outcome.
type openFence struct {
	etcdgatewayapi.Fence
	destination *backend.Cluster
}

func (g *gateway) openFences() (open []openFence) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, f := range g.config.Routing.Fences {
		if f.Route != nil && g.outcomes[f.ID] == "" && g.clusters != nil {
			open = append(open, openFence{f, g.clusters[f.Route.Backend]})
		}
	}
	return open
}

func (g *gateway) endFence(ctx context.Context, f openFence) error {
	outcome, err := f.propose(ctx)
	if err != nil {
		return err
	}
	slog.Info("The cutover has ended", "fence", f.ID, "outcome", outcome)
	g.mu.Lock()
	defer g.mu.Unlock()
	ended := outcomes{f.ID: outcome}
	maps.Copy(ended, g.outcomes)
	return g.apply(state{Config: g.config, Outcomes: ended})
}

// propose writes this replica's proposal unless another replica's is there already, and returns the one that won.
func (f openFence) propose(ctx context.Context) (etcdgatewayapi.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, proposalTimeout)
	defer cancel()
	key, proposal := []byte(outcomeKeyPrefix+f.ID), etcdgatewayapi.Aborted
	if f.Switch {
		proposal = etcdgatewayapi.Switched
	}
	var response pb.TxnResponse
	err := f.destination.CallAsGateway(ctx, txnMethod, &pb.TxnRequest{
		Compare: []*pb.Compare{modifiedAt(key, 0)},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: []byte(proposal)}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}},
	}, &response)
	if err != nil || response.Succeeded {
		return proposal, err
	}
	for _, op := range response.Responses {
		for _, kv := range op.GetResponseRange().GetKvs() {
			if first := etcdgatewayapi.Outcome(kv.Value); first == etcdgatewayapi.Switched || first == etcdgatewayapi.Aborted {
				return first, nil
			}
		}
	}
	return "", fmt.Errorf("the key %s holds no outcome", key)
}

// modifiedAt compares the revision of a key, which is 0 if it does not exist.
func modifiedAt(key []byte, revision int64) *pb.Compare {
	return &pb.Compare{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}
}
