package migrate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	defaultQuota = 2 << 30
	// entryOverhead estimates what etcd stores for a revision besides its key and value.
	entryOverhead = 100
	// maxRevisionGap bounds the writes that raise a target without a seed.
	maxRevisionGap = 5_000_000
	// oldestMinor is that of the oldest supported etcd 3.
	oldestMinor = 4
)

// survey is what preflight learns of the source.
type survey struct {
	agentapi.Result
	id string
	// storedBytes is what the keys take in the target, with the history that is copied.
	storedBytes int64
	hasAuth     bool
}

func preflight(ctx context.Context, o Options) (agentapi.Result, error) {
	t, err := connectTarget(ctx, o.Migration)
	if err != nil {
		return agentapi.Result{}, err
	}
	defer t.Close()
	status, err := t.healthyStatus(ctx)
	if err != nil {
		return agentapi.Result{}, err
	}
	surveySource := surveyV3
	if o.FromV2 {
		surveySource = surveyV2
	}
	s, err := surveySource(ctx, o)
	if err != nil {
		return agentapi.Result{}, err
	}
	var occupied error
	if !o.Overwrite && !t.claimed() {
		occupied = t.checkEmpty(ctx)
	}
	return s.Result, cmp.Or(checkDistinct(s.id, t), checkVersions(o, s.EtcdVersion, status.Version), occupied,
		checkAuth(ctx, o, s, t), checkRevisionGap(o, s, t), checkQuota(o, s, t, status))
}

func (c *cluster) healthyStatus(ctx context.Context) (*pb.StatusResponse, error) {
	status, err := call(ctx, c, c.maintenance.Status, &pb.StatusRequest{})
	if err == nil && hasAlarm(status, pb.AlarmType_CORRUPT) {
		err = agentapi.Refuse(agentapi.ReasonEtcdCorrupt, "%s has a CORRUPT alarm; replace the corrupt member first", c.name)
	}
	return status, err
}

func hasAlarm(status *pb.StatusResponse, alarm pb.AlarmType) bool {
	return slices.ContainsFunc(status.Errors, func(e string) bool { return strings.Contains(e, "alarm:"+alarm.String()) })
}

// hasAuth falls back to the agent's own login, because etcd 3.4 does not report it.
func (c *cluster) hasAuth(ctx context.Context) bool {
	response, err := call(ctx, c, pb.NewAuthClient(c.Conn()).AuthStatus, &pb.AuthStatusRequest{})
	if err != nil {
		return c.UsesPassword()
	}
	return response.Enabled
}

func (s *survey) count(kv *mvccpb.KeyValue) error {
	s.Keys, s.SizeBytes, s.storedBytes = s.Keys+1, s.SizeBytes+sizeOf(kv), s.storedBytes+sizeOf(kv)+entryOverhead
	return nil
}

func surveyV3(ctx context.Context, o Options) (s survey, err error) {
	c, err := connect(ctx, "source", o.Source)
	if err != nil {
		return s, err
	}
	defer c.Close()
	status, err := c.healthyStatus(ctx)
	if err != nil {
		return s, err
	}
	s.id, s.EtcdVersion, s.Revision, s.hasAuth = c.id, status.Version, status.Header.Revision, c.hasAuth(ctx)
	err = c.newCursor(scope(o.Prefix), 0).each(ctx, s.count)
	if o.Seed && o.Prefix == "" {
		s.storedBytes = max(s.storedBytes, status.DbSizeInUse)
	}
	return s, err
}

func surveyV2(ctx context.Context, o Options) (s survey, err error) {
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
	if sourceID == t.id {
		return agentapi.Refuse(agentapi.ReasonClusterMismatch, "the source and the target have the same cluster ID, %s", t.id)
	}
	return nil
}

// checkVersions allows what an upgrade in place would, and the rollback of that.
func checkVersions(o Options, source, target string) error {
	minor := func(version string) (minor int) {
		_, _ = fmt.Sscanf(version, "3.%d", &minor) // Any other version is too old.
		return minor
	}
	from, to := minor(source), minor(target)
	step, lowest := to-from, 0
	if o.Overwrite {
		lowest = -1
	}
	if to >= oldestMinor && (o.FromV2 || from >= oldestMinor && step >= lowest && step <= 1) {
		return nil
	}
	return agentapi.Refuse(agentapi.ReasonVersionMismatch, "the source runs etcd %s and the target %s; both need 3.%d or "+
		"later, and the target the source's minor version or the next", source, target, oldestMinor)
}

func checkAuth(ctx context.Context, o Options, s survey, t *target) error {
	if !s.hasAuth || o.Overwrite || !o.Seed && t.hasAuth(ctx) {
		return nil
	}
	return agentapi.Refuse(agentapi.ReasonAuthMismatch, "the source has authentication enabled, and users and roles are "+
		"not copied; migrate to an imported cluster in which they are set up, or disable authentication first")
}

func checkRevisionGap(o Options, s survey, t *target) error {
	if gap := s.Revision - t.lastRevision; !o.Seed && gap > maxRevisionGap {
		return agentapi.Refuse(agentapi.ReasonRevisionGap, "%s is %d revisions below the source, and at most %d can be made up "+
			"with writes; use a managed target, or restore an empty snapshot into it with etcdutl's --bump-revision=%d "+
			"--mark-compacted", t.name, gap, maxRevisionGap, s.Revision)
	}
	return nil
}

func checkQuota(o Options, s survey, t *target, status *pb.StatusResponse) error {
	quota, need := cmp.Or(status.DbSizeQuota, o.TargetQuotaBytes, defaultQuota), s.storedBytes+s.storedBytes/4
	if !o.Seed {
		if hasAlarm(status, pb.AlarmType_NOSPACE) {
			return agentapi.Refuse(agentapi.ReasonInsufficientQuota, "%s has a NOSPACE alarm; free space and clear it", t.name)
		}
		need += status.DbSizeInUse + max(0, s.Revision-t.lastRevision)*(entryOverhead+int64(len(t.key)))
	}
	if quota > 0 && need > quota { // A negative quota is none.
		return agentapi.Refuse(agentapi.ReasonInsufficientQuota, "%s needs a quota of %d MiB, including 25%% for changes, and "+
			"has %d MiB; raise its --quota-backend-bytes", t.name, need>>20+1, quota>>20)
	}
	return nil
}
