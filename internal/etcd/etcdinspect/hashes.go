package etcdinspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
)

const hashAttempts = 4

// hash runs HashKV on the voting members, one at a time, because it delays a member's writes. A difference is reported
// only if a second attempt finds one too.
//
// Every other attempt hashes the members' current revision instead of a given one. That is the only way to compare an
// idle cluster that is compacted up to its last revision: for that revision, etcd returns an error, or a cached hash
// on just the members that ran the compaction.
func (c *collection) hash(ctx context.Context) check.Hashes {
	voters := slices.DeleteFunc(c.responding(), func(m *member) bool { return m.Learner })
	if len(voters) < 2 {
		return check.Hashes{}
	}
	ctx, cancel := context.WithTimeout(ctx, c.ScanTimeout)
	defer cancel()
	var differed bool
	cause := errors.New("a difference could not be confirmed")
	for attempt := 0; attempt < hashAttempts && ctx.Err() == nil; attempt++ {
		hashes, err := hashOnce(ctx, voters, attempt%2 == 1)
		if err != nil {
			if attempt%2 == 0 {
				cause = err
			}
			continue
		}
		if same := len(slices.Compact(slices.Collect(maps.Values(hashes.ByMember)))) == 1; same || differed {
			return hashes
		}
		differed = true
	}
	return check.Hashes{Error: "cannot compare hashes: " + cause.Error()}
}

func hashOnce(ctx context.Context, voters []*member, atCurrentRevision bool) (check.Hashes, error) {
	request := &etcdserverpb.HashKVRequest{}
	if !atCurrentRevision {
		var err error
		if request.Revision, err = lowestRevision(ctx, voters); err != nil {
			return check.Hashes{}, err
		}
	}
	hashes := check.Hashes{ByMember: map[string]uint32{}}
	var compacted int64
	for i, m := range voters {
		response, err := etcdserverpb.NewMaintenanceClient(m.client.ActiveConnection()).HashKV(ctx, request)
		if err != nil {
			return check.Hashes{}, fmt.Errorf("%s: %s", m.Name, describe(err))
		}
		revision := cmp.Or(request.Revision, response.Header.GetRevision())
		if i > 0 && (revision != hashes.Revision || response.CompactRevision != compacted) {
			return check.Hashes{}, fmt.Errorf("%s and %s are compacted to different revisions", voters[0].Name, m.Name)
		}
		hashes.Revision, compacted, hashes.ByMember[m.Name] = revision, response.CompactRevision, response.Hash
	}
	return hashes, nil
}

// lowestRevision returns the latest revision that all members have reached.
func lowestRevision(ctx context.Context, voters []*member) (int64, error) {
	var revisions []int64
	for _, m := range voters {
		s, err := etcdserverpb.NewMaintenanceClient(m.client.ActiveConnection()).Status(ctx, &etcdserverpb.StatusRequest{})
		if err != nil {
			return 0, fmt.Errorf("%s: %s", m.Name, describe(err))
		}
		revisions = append(revisions, s.Header.GetRevision())
	}
	return slices.Min(revisions), nil
}
