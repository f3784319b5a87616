package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/source"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	defaultQuota = 2 << 30
	quotaMetric  = "etcd_server_quota_backend_bytes"
)

// orderedProgressSince has, by minor version, the first patch release whose progress notifications cannot overtake
// events. The checkpoint of a prefix relies on them.
var orderedProgressSince = map[int]int{4: 31, 5: 13}

// preflight checks that a mirror can start, and returns the position of the empty target. It only reads.
func preflight(ctx context.Context, from, target *member, prefixes []string) (source.Mark, error) {
	sourceStatus, sourceErr := from.status(ctx)
	targetStatus, targetErr := target.status(ctx)
	if err := errors.Join(sourceErr, targetErr); err != nil {
		return source.Mark{}, err
	}
	if sourceStatus.Header.ClusterId == targetStatus.Header.ClusterId {
		return source.Mark{}, agentapi.Refuse(agentapi.ReasonInvalidConfig, "the source and the target have the same "+
			"cluster ID %x; check their endpoints, and give each its own --initial-cluster-token", sourceStatus.Header.ClusterId)
	}
	if slices.ContainsFunc(sourceStatus.Errors, func(e string) bool { return strings.Contains(e, "alarm:CORRUPT") }) {
		return source.Mark{}, agentapi.Refuse(agentapi.ReasonEtcdCorrupt, "the source has a CORRUPT alarm; repair it first")
	}
	if err := checkVersions(sourceStatus.Version, targetStatus.Version, prefixes); err != nil {
		return source.Mark{}, err
	}
	empty, err := checkEmpty(ctx, target)
	if err != nil {
		return source.Mark{}, err
	}
	size, err := from.estimateSize(ctx, sourceStatus.DbSizeInUse, prefixes)
	if err != nil {
		return source.Mark{}, err
	}
	return empty, checkQuota(size, target.quota(ctx, targetStatus))
}

func (m *member) status(ctx context.Context) (*pb.StatusResponse, error) {
	return call(ctx, m, "reading the status of", pb.NewMaintenanceClient(m.Conn()).Status, &pb.StatusRequest{})
}

func checkVersions(from, target string, prefixes []string) error {
	parse := func(version string) (minor, patch int) {
		_, _ = fmt.Sscanf(version, "3.%d.%d", &minor, &patch) // Another format leaves zeros, which are refused.
		return minor, patch
	}
	minor, patch := parse(from)
	if targetMinor, _ := parse(target); minor != targetMinor || minor < 4 {
		return agentapi.Refuse(agentapi.ReasonVersionMismatch, "the source runs etcd %s and the target %s; both need the "+
			"same minor version, 3.4 or later", from, target)
	}
	if prefixes[0] != "" && patch < orderedProgressSince[minor] {
		return agentapi.Refuse(agentapi.ReasonVersionMismatch, "a mirror of prefixes could miss changes on etcd %s; "+
			"upgrade the source to 3.%d.%d or later, or mirror all keys", from, minor, orderedProgressSince[minor])
	}
	return nil
}

func checkEmpty(ctx context.Context, target *member) (source.Mark, error) {
	all := rangeOf("")
	response, err := call(ctx, target, "listing", target.kv.Range,
		&pb.RangeRequest{Key: all.start, RangeEnd: all.end, Limit: 1, KeysOnly: true})
	if err != nil {
		return source.Mark{}, err
	}
	if len(response.Kvs) > 0 {
		return source.Mark{}, agentapi.Refuse(agentapi.ReasonTargetNotEmpty,
			"the target is not empty: it has keys such as %.100q, %d in all; use an empty one", response.Kvs[0].Key, response.Count)
	}
	return source.Mark{Revision: response.Header.Revision, ClusterID: fmt.Sprintf("%x", response.Header.ClusterId)}, nil
}

// estimateSize returns the share of the database that the prefixes have by their number of keys.
func (m *member) estimateSize(ctx context.Context, total int64, prefixes []string) (int64, error) {
	if prefixes[0] == "" {
		return total, nil
	}
	var all, selected int64
	for _, prefix := range append([]string{""}, prefixes...) {
		r := rangeOf(prefix)
		response, err := call(ctx, m, "counting the keys of", m.kv.Range, &pb.RangeRequest{Key: r.start, RangeEnd: r.end, CountOnly: true})
		if err != nil {
			return 0, err
		}
		if prefix == "" {
			all = response.Count
		} else {
			selected += response.Count
		}
	}
	return total / max(all, 1) * selected, nil
}

// quota is negative if there is none. Before etcd 3.6, only the metrics have it.
func (m *member) quota(ctx context.Context, status *pb.StatusResponse) int64 {
	if status.DbSizeQuota != 0 {
		return status.DbSizeQuota
	}
	if values, err := scrape(ctx, m.endpoint, m.cluster.CredentialsDir, quotaMetric); err == nil && values[0] != 0 {
		return values[0]
	}
	return defaultQuota
}

func checkQuota(size, quota int64) error {
	if need := size + size/4; quota > 0 && need > quota {
		return agentapi.Refuse(agentapi.ReasonInsufficientQuota, "the source's data takes %d MiB, but the target's quota is "+
			"%d MiB; raise its --quota-backend-bytes to at least %d, which leaves room for history", size>>20, quota>>20, need)
	}
	return nil
}

// checkHeadroom accepts half of MirrorHeadroom, so that the source may advance after the target was prepared.
func checkHeadroom(sourceRevision, targetRevision int64) error {
	if targetRevision-sourceRevision >= agentapi.MirrorHeadroom/2 {
		return nil
	}
	return agentapi.Refuse(agentapi.ReasonMirrorRevisionTooLow, "the target's revision %d is not far enough above the "+
		"source's, so clients would see resource versions go back after a promotion; rebuild its members from its own "+
		"snapshot with: etcdutl snapshot restore --mark-compacted --bump-revision %d",
		targetRevision, (sourceRevision/agentapi.MirrorHeadroom+2)*agentapi.MirrorHeadroom)
}
