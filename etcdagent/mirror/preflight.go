package mirror

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const quotaMetric = "etcd_server_quota_backend_bytes"

// orderedProgressSince maps a minor version to its first patch release in which progress notifications cannot overtake
// events. Mirroring a prefix relies on that to advance its checkpoint.
var orderedProgressSince = map[int]int{4: 31, 5: 13}

// preflight checks that a mirror can start, and returns the revision and cluster ID of the empty target. It only reads.
func preflight(ctx context.Context, from, target *replica.Member, targetCredentialsDir string, prefixes []string,
) (replica.Mark, error) {
	sourceStatus, sourceErr := from.HealthyStatus(ctx)
	targetStatus, targetErr := target.HealthyStatus(ctx)
	if err := errors.Join(sourceErr, targetErr); err != nil {
		return replica.Mark{}, err
	}
	if sourceStatus.Header.ClusterId == targetStatus.Header.ClusterId {
		return replica.Mark{}, agentapi.Refuse(agentapi.ReasonInvalidConfig, "the source and the target have the same "+
			"cluster ID %x; check their endpoints, and give each its own --initial-cluster-token", sourceStatus.Header.ClusterId)
	}
	if err := checkVersions(sourceStatus.Version, targetStatus.Version, prefixes); err != nil {
		return replica.Mark{}, err
	}
	empty, err := checkEmpty(ctx, target)
	if err != nil {
		return replica.Mark{}, err
	}
	size, err := estimateSize(ctx, from, sourceStatus.DbSizeInUse, prefixes)
	if err != nil {
		return replica.Mark{}, err
	}
	quota := targetStatus.DbSizeQuota
	if quota == 0 { // Before etcd 3.6, only the metrics have it.
		if values, err := scrape(ctx, target.Endpoint(), targetCredentialsDir, quotaMetric); err == nil {
			quota = values[0]
		}
	}
	return empty, target.CheckQuota(quota, size, 0)
}

func checkVersions(from, target string, prefixes []string) error {
	minor, patch := replica.ParseVersion(from)
	if targetMinor, _ := replica.ParseVersion(target); minor != targetMinor || minor < replica.OldestMinor {
		return agentapi.Refuse(agentapi.ReasonVersionMismatch, "the source runs etcd %s and the target %s; both need the "+
			"same minor version, 3.4 or later", from, target)
	}
	if prefixes[0] != "" && patch < orderedProgressSince[minor] {
		return agentapi.Refuse(agentapi.ReasonVersionMismatch, "a mirror of prefixes could miss changes on etcd %s; "+
			"upgrade the source to 3.%d.%d or later, or mirror all keys", from, minor, orderedProgressSince[minor])
	}
	return nil
}

// checkEmpty returns the target's revision and cluster ID, or an error if the target has keys.
func checkEmpty(ctx context.Context, target *replica.Member) (replica.Mark, error) {
	if err := target.CheckEmpty(ctx, replica.Scope{}); err != nil {
		return replica.Mark{}, err
	}
	return target.Mark(ctx)
}

// estimateSize estimates the size of the prefixes from their share of all keys in a database of total bytes.
func estimateSize(ctx context.Context, m *replica.Member, total int64, prefixes []string) (int64, error) {
	if prefixes[0] == "" { // All keys are mirrored.
		return total, nil
	}
	var all, selected int64
	for _, prefix := range append([]string{""}, prefixes...) {
		key, end := replica.Span(prefix)
		response, err := replica.Call(ctx, m, m.KV.Range, &pb.RangeRequest{Key: key, RangeEnd: end, CountOnly: true})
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

// checkHeadroom returns an error unless the target's revision is far enough above the source's. Half of MirrorHeadroom
// is enough, because the source keeps advancing after the target was prepared.
func checkHeadroom(sourceRevision, targetRevision int64) error {
	if targetRevision-sourceRevision >= agentapi.MirrorHeadroom/2 {
		return nil
	}
	return agentapi.Refuse(agentapi.ReasonMirrorRevisionTooLow, "the target's revision %d is not far enough above the "+
		"source's, so clients would see resource versions go back after a promotion; rebuild its members from its own "+
		"snapshot with: etcdutl snapshot restore --mark-compacted --bump-revision %d",
		targetRevision, (sourceRevision/agentapi.MirrorHeadroom+2)*agentapi.MirrorHeadroom)
}
