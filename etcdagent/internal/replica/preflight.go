package replica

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
	// OldestMinor is the oldest supported minor version of etcd 3.
	OldestMinor  = 4
	defaultQuota = 2 << 30
)

// ParseVersion returns zeros for anything but a version of etcd 3.
func ParseVersion(version string) (minor, patch int) {
	_, _ = fmt.Sscanf(version, "3.%d.%d", &minor, &patch)
	return minor, patch
}

// HasAlarm reports whether any member of the cluster has an alarm.
func HasAlarm(status *pb.StatusResponse, alarm pb.AlarmType) bool {
	return slices.ContainsFunc(status.Errors, func(e string) bool { return strings.Contains(e, "alarm:"+alarm.String()) })
}

// Status returns the member's status.
func (m *Member) Status(ctx context.Context) (*pb.StatusResponse, error) {
	return Call(ctx, m, m.Maintenance.Status, &pb.StatusRequest{})
}

// HealthyStatus is like Status, but returns an error if the cluster has a CORRUPT alarm.
func (m *Member) HealthyStatus(ctx context.Context) (*pb.StatusResponse, error) {
	status, err := m.Status(ctx)
	if err == nil && HasAlarm(status, pb.AlarmType_CORRUPT) {
		err = agentapi.Refuse(agentapi.ReasonEtcdCorrupt, "%s has a CORRUPT alarm; replace the corrupt member first", m.Name)
	}
	return status, err
}

// CheckEmpty refuses a target that has a key in the scope.
func (m *Member) CheckEmpty(ctx context.Context, s Scope) error {
	return m.ScanKeys(ctx, s, func(kv *mvccpb.KeyValue) error {
		return agentapi.Refuse(agentapi.ReasonTargetNotEmpty, "%s is not empty: it has keys such as %.200q; use an empty cluster",
			m.Name, kv.Key)
	})
}

// CheckQuota returns an error unless the quota fits the copied bytes, 25% more for later changes, and the other bytes
// that the target stores. A quota of 0 means etcd's default, and a negative one means no limit.
func (m *Member) CheckQuota(quota, copied, other int64) error {
	quota = cmp.Or(quota, defaultQuota)
	if need := copied + copied/4 + other; quota > 0 && need > quota {
		return agentapi.Refuse(agentapi.ReasonInsufficientQuota, "%s needs %d MiB, including 25%% for changes, but its quota "+
			"is %d MiB; raise its --quota-backend-bytes to at least %d", m.Name, need>>20+1, quota>>20, need)
	}
	return nil
}
