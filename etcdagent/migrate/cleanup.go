package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// maintenanceTimeout bounds the compaction and the defragmentation.
const maintenanceTimeout = 30 * time.Minute

// Cleanup deletes a prefix that has moved from the source or, with Discard, an abandoned copy from the target.
func Cleanup(ctx context.Context, o agentapi.CleanupOptions, log *slog.Logger) (agentapi.Result, error) {
	if err := checkMigration(o.Migration, !o.Discard); err != nil {
		return agentapi.Result{}, err
	}
	if o.Prefix == "" && !o.Discard {
		return agentapi.Result{}, invalid("--key-prefix is required; after moving all keys, delete the source cluster instead")
	}
	t, err := connectTarget(ctx, o.Migration)
	if err != nil {
		return agentapi.Result{}, err
	}
	defer t.Close()
	if o.Discard {
		return discard(ctx, t)
	}
	if t.seal() == nil || t.state.Discarded {
		return agentapi.Result{}, agentapi.Refuse(agentapi.ReasonNotSealed,
			"%s has no seal of the migration %s, so nothing is deleted", t.name, o.ID)
	}
	return cleanSource(ctx, o, t, log)
}

func discard(ctx context.Context, t *target) (result agentapi.Result, err error) {
	if !t.claimed() {
		return result, nil
	}
	if !t.state.Discarded {
		if t.seal() != nil {
			err = checkUnused(ctx, t)
		}
		if err == nil {
			err = t.setState(ctx, state{Source: t.state.Source, Prefix: t.state.Prefix, Discarded: true})
		}
	}
	if err != nil {
		return result, err
	}
	// The state is not written again, so a repeated run cannot delete what a later migration has copied.
	result.Keys, err = t.deleteUnchanged(ctx, scope(t.state.Prefix), t.stateRevision, func(kv *mvccpb.KeyValue) error {
		return agentapi.Refuse(agentapi.ReasonTargetInUse, "the key %.200q was written to %s after the migration was "+
			"discarded, so nothing more is deleted", kv.Key, t.name)
	})
	return result, err
}

func cleanSource(ctx context.Context, o agentapi.CleanupOptions, t *target, log *slog.Logger) (result agentapi.Result, err error) {
	c, err := connect(ctx, "source", o.Source)
	if err != nil {
		return result, err
	}
	defer c.Close()
	if err := t.checkSource(c.id); err != nil {
		return result, err
	}
	if err := c.checkNoRollback(ctx, t.state); err != nil {
		return result, err
	}
	if result.Keys, err = c.deleteUnchanged(ctx, scope(o.Prefix), t.state.SourceRevision, sourceWritten); err != nil {
		return result, err
	}
	log.Info("deleted the keys", "prefix", o.Prefix, "keys", result.Keys)
	if o.Defragment {
		if err := c.defragment(ctx, o.Source); err != nil {
			return result, err
		}
	}
	status, err := call(ctx, c, c.maintenance.Status, &pb.StatusRequest{})
	result.SizeBytes = status.GetDbSize()
	return result, err
}

// checkNoRollback refuses a source into which a later migration has moved the keys back.
func (c *cluster) checkNoRollback(ctx context.Context, sealed state) error {
	key, end := scope(agentapi.MigrationKeyPrefix).span()
	response, err := call(ctx, c, c.kv.Range, &pb.RangeRequest{Key: key, RangeEnd: end, MinModRevision: sealed.SourceRevision + 1})
	for _, kv := range response.GetKvs() {
		var later state
		if json.Unmarshal(kv.Value, &later) == nil && !later.Discarded &&
			(strings.HasPrefix(later.Prefix, sealed.Prefix) || strings.HasPrefix(sealed.Prefix, later.Prefix)) {
			return agentapi.Refuse(agentapi.ReasonSourceWritten, "the migration %s moves the keys back to %s, so nothing is deleted",
				kv.Key[len(key):], c.name)
		}
	}
	return err
}

// deleteUnchanged deletes the keys of a scope in small transactions. It deletes none if one is newer than the revision.
func (c *cluster) deleteUnchanged(ctx context.Context, s scope, revision int64, refuse func(*mvccpb.KeyValue) error,
) (deleted int64, err error) {
	keys := c.newCursor(s, 0)
	keys.request.KeysOnly = true
	again := *keys
	err = keys.each(ctx, func(kv *mvccpb.KeyValue) error {
		if kv.ModRevision > revision {
			return refuse(kv)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	deletions := batch{write: func(ctx context.Context, ops []*pb.RequestOp) error {
		txn := &pb.TxnRequest{Success: ops}
		for _, op := range ops {
			txn.Compare = append(txn.Compare, &pb.Compare{
				Key: keyOf(op), Target: pb.Compare_MOD, Result: pb.Compare_LESS,
				TargetUnion: &pb.Compare_ModRevision{ModRevision: revision + 1},
			})
		}
		response, err := call(ctx, c, c.kv.Txn, txn)
		if err == nil && !response.Succeeded {
			err = agentapi.Refuse(agentapi.ReasonConflict, "a client writes to the keys that are being deleted from %s", c.name)
		}
		if err == nil {
			deleted += int64(len(ops))
		}
		return err
	}}
	if err = again.each(ctx, func(kv *mvccpb.KeyValue) error { return deletions.add(ctx, kv.Key, deleteOp(kv.Key)) }); err == nil {
		err = deletions.flush(ctx)
	}
	return deleted, err
}

// defragment needs all members to be healthy, because each blocks while it is defragmented.
func (c *cluster) defragment(ctx context.Context, e agentapi.Etcd) error {
	var followers, leaders []*cluster
	for _, endpoint := range e.Endpoints {
		member, err := connectMember(ctx, "source", endpoint, e.CredentialsDir)
		if err != nil {
			return err
		}
		defer member.Close()
		status, err := member.healthyStatus(ctx)
		switch {
		case err != nil:
			return err
		case status.Leader == status.Header.MemberId:
			leaders = append(leaders, member)
		default:
			followers = append(followers, member)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, maintenanceTimeout)
	defer cancel()
	if err := c.compactFully(ctx); err != nil {
		return err
	}
	for _, member := range append(followers, leaders...) {
		if _, err := member.maintenance.Defragment(ctx, &pb.DefragmentRequest{}); err != nil {
			return member.explain(err)
		}
	}
	return nil
}

// compactFully returns when the history has been removed from the database.
func (c *cluster) compactFully(ctx context.Context) error {
	revision, err := c.revision(ctx)
	if err != nil {
		return err
	}
	_, err = c.kv.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
	if err = c.explain(err); errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}
