package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"math/rand/v2"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// revisionLead is how many revisions the target stays ahead of the source, unless their revisions match
	// (state.Exact). The margin covers reads that are in flight when the gateway pauses reads.
	revisionLead = 1000
	// raiseWorkers is the number of concurrent writers that raise the revision, so that etcd commits them in batches.
	raiseWorkers = 128
	fillerSuffix = "/filler"
)

// state is the value of the migration's key in the target. Every write of an agent is conditional on this key and also
// rewrites it. Writes therefore apply once and in order, and never once the copy is final, however many agents run.
type state struct {
	// Source is the source's cluster ID.
	Source string `json:"source"`
	Prefix string `json:"prefix,omitempty"`
	// Exact means that the target has the same revisions as the source, up to the ModRevision of this key.
	Exact bool `json:"exact,omitempty"`
	// Fence is the ID of the cutover attempt that sealed the target, which made the copy final at SourceRevision.
	Fence          string `json:"fence,omitempty"`
	SourceRevision int64  `json:"sourceRevision,omitempty"`
	Discarded      bool   `json:"discarded,omitempty"`
}

func (s state) encode() []byte {
	value, _ := json.Marshal(s) // Strings, numbers and booleans cannot fail.
	return value
}

// errStateChanged means that the state key was written by another agent, or by an earlier write of unknown outcome.
var errStateChanged = agentapi.Refuse(agentapi.ReasonConflict, "the migration's state in the target has changed")

// target is a connection to the target cluster, with the last known state key. It is not safe for concurrent use.
type target struct {
	*replica.Member
	key   []byte
	state state
	// stateValue is the stored form of state, and stateRevision its revision, or 0 if the key does not exist yet.
	stateValue    []byte
	stateRevision int64
	// lastRevision is the highest revision that the target is known to have.
	lastRevision int64
}

func stateKey(id string) []byte { return []byte(agentapi.MigrationKeyPrefix + id) }

func isState(key []byte) bool { return bytes.HasPrefix(key, []byte(agentapi.MigrationKeyPrefix)) }

// scope returns the keys to migrate: those with the prefix, except the state keys of migrations.
func scope(prefix string) replica.Scope { return replica.Scope{Prefix: prefix, Exclude: isState} }

// connect starts with a random member, so that retries avoid a slow one.
func connect(ctx context.Context, role string, e agentapi.Etcd) (*replica.Member, error) {
	return (&replica.Cluster{Etcd: e, Name: "the " + role, Next: rand.IntN(len(e.Endpoints))}).Connect(ctx)
}

func connectTarget(ctx context.Context, m agentapi.Migration) (*target, error) {
	c, err := connect(ctx, "target", m.Target)
	if err != nil {
		return nil, err
	}
	t := &target{Member: c, key: stateKey(m.ID)}
	if err := t.load(ctx, m.Prefix); err != nil {
		c.Close()
		return nil, err
	}
	return t, nil
}

func (t *target) load(ctx context.Context, prefix string) error {
	response, err := replica.Call(ctx, t.Member, t.KV.Range, &pb.RangeRequest{Key: t.key})
	if err != nil {
		return err
	}
	t.lastRevision = response.Header.Revision
	if len(response.Kvs) == 0 {
		return nil
	}
	t.stateValue, t.stateRevision = response.Kvs[0].Value, response.Kvs[0].ModRevision
	if err := json.Unmarshal(t.stateValue, &t.state); err != nil {
		return agentapi.Refuse(agentapi.ReasonInvalidConfig, "the key %s in %s is not a migration's state: %v", t.key, t.Name, err)
	}
	if t.state.Prefix != prefix {
		return agentapi.Refuse(agentapi.ReasonInvalidConfig, "this migration was started for the prefix %q, not %q",
			t.state.Prefix, prefix)
	}
	return nil
}

func (t *target) hasStateKey() bool { return t.stateRevision > 0 }

// checkSource refuses a source that has been replaced or restored.
func (t *target) checkSource(id string) error {
	if t.state.Source != id {
		return agentapi.Refuse(agentapi.ReasonClusterMismatch,
			"the source has the cluster ID %s, but the migration started with %s; start a new migration", id, t.state.Source)
	}
	return nil
}

// storedSeal returns the revisions at which the copy was made final, or nil if the target is not sealed.
func (t *target) storedSeal() *agentapi.Seal {
	if t.state.Fence == "" {
		return nil
	}
	seal := &agentapi.Seal{Fence: t.state.Fence, SourceRevision: t.state.SourceRevision, TargetRevision: t.stateRevision}
	if !t.state.Exact {
		seal.MinRevision = t.stateRevision
	}
	return seal
}

// guardedTxn builds a transaction that applies ops only if the state key is unchanged and has the given ModRevision. It
// writes value to the state key first, which is how session.audit recognizes an agent's writes.
func (t *target) guardedTxn(stateRevision int64, value []byte, ops []*pb.RequestOp) *pb.TxnRequest {
	compares := []*pb.Compare{replica.ModifiedAt(string(t.key), stateRevision)}
	if t.hasStateKey() {
		compares = append(compares, &pb.Compare{Key: t.key, Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: t.stateValue}})
	}
	ops = append([]*pb.RequestOp{replica.PutOp(&pb.PutRequest{Key: t.key, Value: value})}, ops...)
	return &pb.TxnRequest{Compare: compares, Success: ops}
}

func (t *target) commit(ctx context.Context, value []byte, ops []*pb.RequestOp) error {
	response, err := replica.Call(ctx, t.Member, t.KV.Txn, t.guardedTxn(t.stateRevision, value, ops))
	switch {
	case err != nil:
		return err
	case !response.Succeeded:
		return errStateChanged
	}
	t.stateValue, t.stateRevision, t.lastRevision = value, response.Header.Revision, response.Header.Revision
	return nil
}

// write applies operations in one revision.
func (t *target) write(ctx context.Context, ops []*pb.RequestOp) error {
	return t.commit(ctx, t.stateValue, ops)
}

func (t *target) setState(ctx context.Context, s state) error {
	err := t.commit(ctx, s.encode(), nil)
	if err == nil {
		t.state = s
	}
	return err
}

// raiseAbove keeps the target's revision ahead of sourceRevision, so that no client sees revisions go backwards. It
// writes a filler key once per revision, which is the only way to raise the revision of a running etcd.
func (t *target) raiseAbove(ctx context.Context, sourceRevision int64) (err error) {
	if t.lastRevision >= sourceRevision+revisionLead {
		return nil
	}
	goal, filler := sourceRevision+revisionLead+raiseWorkers, &pb.PutRequest{Key: []byte(string(t.key) + fillerSuffix)}
	var missing atomic.Int64
	missing.Store(goal - t.lastRevision)
	group, groupCtx := errgroup.WithContext(ctx)
	for range raiseWorkers {
		group.Go(func() error {
			for missing.Add(-1) >= 0 {
				response, err := replica.Call(groupCtx, t.Member, t.KV.Put, filler)
				if err != nil || response.Header.Revision >= goal {
					return err
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	t.lastRevision, err = t.Revision(ctx)
	return err
}
