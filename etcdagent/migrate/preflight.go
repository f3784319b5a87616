package migrate

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// entryOverhead estimates what etcd stores for a revision besides its key and value.
	entryOverhead = 100
	// maxRevisionGap limits how far the target's revision is raised with dummy writes, one per revision. That is needed
	// unless the target starts from a database file built from the source (Options.Seed).
	maxRevisionGap = 5_000_000
)

// sourceInfo is what the preflight checks learn about the source.
type sourceInfo struct {
	agentapi.Result
	id      string
	hasAuth bool
}

func preflight(ctx context.Context, o Options) (agentapi.Result, error) {
	t, err := connectTarget(ctx, o.Migration)
	if err != nil {
		return agentapi.Result{}, err
	}
	defer t.Close()
	status, err := t.HealthyStatus(ctx)
	if err != nil {
		return agentapi.Result{}, err
	}
	inspectSource := inspectV3
	if o.FromV2 {
		inspectSource = inspectV2
	}
	s, err := inspectSource(ctx, o)
	if err != nil {
		return agentapi.Result{}, err
	}
	var notEmptyErr error
	if !o.Overwrite && !t.hasStateKey() { // A target that this migration has already written to need not be empty.
		notEmptyErr = t.checkUnused(ctx, o.Seed)
	}
	return s.Result, cmp.Or(checkDistinct(s.id, t), checkVersions(o, s.EtcdVersion, status.Version), notEmptyErr,
		checkAuth(ctx, o, s, t), checkRevisionGap(o, s, t), checkQuota(o, s, t, status))
}

// checkUnused refuses a target with data. A seed may replace the compaction key, which a tenant's etcd has even after
// an empty restore.
func (t *target) checkUnused(ctx context.Context, seeds bool) error {
	return t.CheckEmpty(ctx, replica.Scope{Exclude: func(key []byte) bool {
		return isState(key) || seeds && string(key) == database.CompactionKey
	}})
}

// hasAuth reports whether authentication is enabled. etcd 3.4 cannot report that, so it falls back to whether the agent
// logs in with a password.
func hasAuth(ctx context.Context, c *replica.Member) bool {
	response, err := replica.Call(ctx, c, pb.NewAuthClient(c.Conn).AuthStatus, &pb.AuthStatusRequest{})
	if err != nil {
		return c.UsesPassword()
	}
	return response.Enabled
}

func (s *sourceInfo) count(kv *mvccpb.KeyValue) error {
	size := replica.SizeOf(kv)
	s.Keys, s.SizeBytes, s.StoredBytes = s.Keys+1, s.SizeBytes+size, s.StoredBytes+size+entryOverhead
	return nil
}

func inspectV3(ctx context.Context, o Options) (s sourceInfo, err error) {
	c, err := connect(ctx, "source", o.Source)
	if err != nil {
		return s, err
	}
	defer c.Close()
	status, err := c.HealthyStatus(ctx)
	if err != nil {
		return s, err
	}
	s.id, s.EtcdVersion, s.Revision, s.hasAuth = c.Initial.ClusterID, status.Version, status.Header.Revision, hasAuth(ctx, c)
	err = c.Scan(ctx, scope(o.Prefix), 0, s.count)
	if o.Seed && o.Prefix == "" {
		s.StoredBytes = max(s.StoredBytes, status.DbSizeInUse)
	}
	return s, err
}

func inspectV2(ctx context.Context, o Options) (s sourceInfo, err error) {
	store, err := connectV2(ctx, o.Source)
	if err != nil {
		return s, err
	}
	s.id, s.hasAuth = store.id, store.username != ""
	if s.EtcdVersion, err = store.version(ctx); err != nil {
		return s, err
	}
	s.Revision, err = store.walk(ctx, scope(o.Prefix), func(n v2Node) error { return s.count(n.keyValue()) })
	return s, err
}

func checkDistinct(sourceID string, t *target) error {
	if sourceID == t.Initial.ClusterID {
		return agentapi.Refuse(agentapi.ReasonClusterMismatch, "the source and the target have the same cluster ID, %s", t.Initial.ClusterID)
	}
	return nil
}

// checkVersions allows the same or the next minor version, as an in-place upgrade would. A rollback (Overwrite) may
// also go back one minor version.
func checkVersions(o Options, source, target string) error {
	from, _ := replica.ParseVersion(source)
	to, _ := replica.ParseVersion(target)
	step, lowest := to-from, 0
	if o.Overwrite {
		lowest = -1
	}
	if to >= replica.OldestMinor && (o.FromV2 || from >= replica.OldestMinor && step >= lowest && step <= 1) {
		return nil
	}
	return agentapi.Refuse(agentapi.ReasonVersionMismatch, "the source runs etcd %s and the target %s; both need 3.%d or "+
		"later, and the target the source's minor version or the next", source, target, replica.OldestMinor)
}

func checkAuth(ctx context.Context, o Options, s sourceInfo, t *target) error {
	if !s.hasAuth || o.Overwrite || !o.Seed && hasAuth(ctx, t.Member) {
		return nil
	}
	return agentapi.Refuse(agentapi.ReasonAuthMismatch, "the source has authentication enabled, and users and roles are "+
		"not copied; migrate to an imported cluster in which they are set up, or disable authentication first")
}

func checkRevisionGap(o Options, s sourceInfo, t *target) error {
	if gap := s.Revision - t.lastRevision; !o.Seed && gap > maxRevisionGap {
		return agentapi.Refuse(agentapi.ReasonRevisionGap, "%s is %d revisions below the source, and at most %d can be made up "+
			"with writes; use a managed target, or restore an empty snapshot into it with etcdutl's --bump-revision=%d "+
			"--mark-compacted", t.Name, gap, maxRevisionGap, s.Revision)
	}
	return nil
}

func checkQuota(o Options, s sourceInfo, t *target, status *pb.StatusResponse) error {
	var otherBytes int64
	if !o.Seed {
		if replica.HasAlarm(status, pb.AlarmType_NOSPACE) {
			return agentapi.Refuse(agentapi.ReasonInsufficientQuota, "%s has a NOSPACE alarm; free space and clear it", t.Name)
		}
		otherBytes = status.DbSizeInUse + max(0, s.Revision-t.lastRevision)*(entryOverhead+int64(len(t.key)))
	}
	return t.CheckQuota(cmp.Or(status.DbSizeQuota, o.TargetQuotaBytes), s.StoredBytes, otherBytes)
}
