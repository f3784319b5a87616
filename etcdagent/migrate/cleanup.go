package migrate

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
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
	if t.storedSeal() == nil || t.state.Discarded { // Only a sealed target is known to have all of the source's keys.
		return agentapi.Result{}, agentapi.Refuse(agentapi.ReasonNotSealed,
			"%s has no seal of the migration %s, so nothing is deleted", t.Name, o.ID)
	}
	return cleanSource(ctx, o, t, log)
}

// discard marks the migration as abandoned and deletes its copy from the target, unless clients have written to it.
func discard(ctx context.Context, t *target) (result agentapi.Result, err error) {
	if !t.hasStateKey() { // The migration never wrote to the target.
		return result, nil
	}
	if !t.state.Discarded {
		if t.storedSeal() != nil { // The copy was completed for a cutover, so clients may be using it.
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
	result.Keys, err = deleteUnchanged(ctx, t.Member, scope(t.state.Prefix), t.stateRevision, func(kv *mvccpb.KeyValue) error {
		return agentapi.Refuse(agentapi.ReasonTargetInUse, "the key %.200q was written to %s after the migration was "+
			"discarded, so nothing more is deleted", kv.Key, t.Name)
	})
	return result, err
}

func cleanSource(ctx context.Context, o agentapi.CleanupOptions, t *target, log *slog.Logger) (result agentapi.Result, err error) {
	conn, err := connect(ctx, "source", o.Source)
	if err != nil {
		return result, err
	}
	defer conn.Close()
	if err := t.checkSource(conn.Initial.ClusterID); err != nil {
		return result, err
	}
	if err := checkNoRollback(ctx, conn, t.state); err != nil {
		return result, err
	}
	if result.Keys, err = deleteUnchanged(ctx, conn, scope(o.Prefix), t.state.SourceRevision, sourceWritten); err != nil {
		return result, err
	}
	log.Info("deleted the keys", "prefix", o.Prefix, "keys", result.Keys)
	if o.Defragment {
		if err := defragment(ctx, conn, o.Source); err != nil {
			return result, err
		}
	}
	status, err := conn.Status(ctx)
	result.SizeBytes = status.GetDbSize()
	return result, err
}

// checkNoRollback returns an error if a later migration has moved the keys back into the source.
func checkNoRollback(ctx context.Context, conn *replica.Member, sealed state) error {
	id, err := findMigration(ctx, conn, func(later state, revision int64) bool {
		return revision > sealed.SourceRevision && !later.Discarded &&
			(strings.HasPrefix(later.Prefix, sealed.Prefix) || strings.HasPrefix(sealed.Prefix, later.Prefix))
	})
	if id == "" {
		return err
	}
	return agentapi.Refuse(agentapi.ReasonSourceWritten, "the migration %s moves the keys back to %s, so nothing is deleted",
		id, conn.Name)
}

type refuseFunc func(*mvccpb.KeyValue) error

// checkUnchanged returns the error of refuse for the first key in the scope that was modified after the revision.
func checkUnchanged(ctx context.Context, conn *replica.Member, s replica.Scope, revision int64, refuse refuseFunc) error {
	return conn.ScanKeys(ctx, s, func(kv *mvccpb.KeyValue) error {
		if kv.ModRevision > revision {
			return refuse(kv)
		}
		return nil
	})
}

// deleteUnchanged deletes the keys of a scope in small transactions. It deletes none if one is newer than the revision.
func deleteUnchanged(ctx context.Context, conn *replica.Member, s replica.Scope, revision int64, refuse refuseFunc,
) (deleted int64, err error) {
	if err := checkUnchanged(ctx, conn, s, revision, refuse); err != nil {
		return 0, err
	}
	deletions := replica.Batch{Write: func(ctx context.Context, ops []*pb.RequestOp) error {
		txn := &pb.TxnRequest{Success: ops}
		for _, op := range ops {
			txn.Compare = append(txn.Compare, &pb.Compare{
				Key: replica.KeyOf(op), Target: pb.Compare_MOD, Result: pb.Compare_LESS,
				TargetUnion: &pb.Compare_ModRevision{ModRevision: revision + 1},
			})
		}
		response, err := replica.Call(ctx, conn, conn.KV.Txn, txn)
		if err == nil && !response.Succeeded {
			err = agentapi.Refuse(agentapi.ReasonConflict, "a client writes to the keys that are being deleted from %s", conn.Name)
		}
		if err == nil {
			deleted += int64(len(ops))
		}
		return err
	}}
	err = conn.ScanKeys(ctx, s, func(kv *mvccpb.KeyValue) error { return deletions.Add(ctx, replica.DeleteOp(kv.Key)) })
	if err == nil {
		err = deletions.Flush(ctx)
	}
	return deleted, err
}

// defragment compacts the source and defragments its members, the leader last.
func defragment(ctx context.Context, conn *replica.Member, e agentapi.Etcd) error {
	var followers, leaders []*replica.Member
	for _, endpoint := range e.Endpoints {
		member, err := (&replica.Cluster{Etcd: e, Name: "the source"}).ConnectTo(ctx, endpoint)
		if err != nil {
			return err
		}
		defer member.Close()
		status, err := member.HealthyStatus(ctx)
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
	if err := compactFully(ctx, conn); err != nil {
		return err
	}
	return defragmentEach(ctx, append(followers, leaders...))
}

// defragmentEach checks all members before each one's turn, because a member stops serving while it is defragmented,
// and another may have been restarted meanwhile. Only a linearizable read shows that one has a leader and has caught up.
func defragmentEach(ctx context.Context, members []*replica.Member) error {
	for _, member := range members {
		for _, other := range members {
			if _, err := other.HealthyStatus(ctx); err != nil {
				return err
			}
			if _, err := other.Revision(ctx); err != nil {
				return err
			}
		}
		if _, err := member.Maintenance.Defragment(ctx, &pb.DefragmentRequest{}); err != nil {
			return member.Explain("defragmenting", err)
		}
	}
	return nil
}

// compactFully returns when the history has been removed from the database.
func compactFully(ctx context.Context, conn *replica.Member) error {
	revision, err := conn.Revision(ctx)
	if err != nil {
		return err
	}
	_, err = conn.KV.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
	if err = conn.Explain("compacting", err); errors.Is(err, replica.ErrCompacted) {
		return nil
	}
	return err
}
