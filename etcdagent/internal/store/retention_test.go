package store

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// lockedStore refuses to delete some objects.
type lockedStore struct {
	blob.Store
	locked []string
}

func (s lockedStore) Delete(ctx context.Context, names []string) (refused []string, err error) {
	for _, name := range names {
		if slices.Contains(s.locked, name) {
			refused = append(refused, name)
		} else if _, err := s.Store.Delete(ctx, []string{name}); err != nil {
			return nil, err
		}
	}
	return refused, nil
}

// fourChains stores snapshots at the revisions 1 to 4, each followed by a delta. It returns the names in each chain.
func fourChains(t *testing.T) (s *Store, head format.Head, chains [][]string) {
	s, err := Open(agentapi.Storage{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for revision := int64(1); revision <= 4; revision++ {
		if head.Snapshot, head.Revision = NextID(head.Snapshot), revision; revision == 1 {
			head.Timeline = head.Snapshot
		}
		delta := Delta{Timeline: head.Timeline, First: revision + 1, Last: revision + 1, Size: 1}
		err = errors.Join(err, s.Put(t.Context(), SnapshotName(head.Snapshot), strings.NewReader("x"), 1),
			s.PutManifest(t.Context(), format.Manifest{ID: head.Snapshot, Position: head.Position, SizeBytes: 1}),
			s.PutDelta(t.Context(), delta, strings.NewReader("x")), s.PutHead(t.Context(), revision, head))
		chains = append(chains, []string{ManifestName(head.Snapshot), SnapshotName(head.Snapshot), delta.Name()})
	}
	if err != nil {
		t.Fatal(err)
	}
	return s, head, chains
}

func TestRetentionWithLockedObjects(t *testing.T) {
	type outcome struct{ Snapshots, Chains, Deltas []int64 }
	for name, tc := range map[string]struct {
		locked func(chains [][]string) []string
		want   outcome
	}{
		"the locks of the oldest chain have expired": {
			func(c [][]string) []string { return slices.Concat(c[1:]...) },
			outcome{[]int64{2, 3, 4}, []int64{2, 3, 4}, []int64{3, 4, 5}},
		},
		"a locked manifest keeps its chain whole": {
			func(c [][]string) []string { return c[2][:1] },
			outcome{[]int64{3, 4}, []int64{3, 4}, []int64{4, 5}},
		},
		"a legal hold does not keep later chains": {
			func(c [][]string) []string { return c[0][:2] },
			outcome{[]int64{1, 4}, []int64{4}, []int64{5}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, head, chains := fourChains(t)
			s.Store = lockedStore{s.Store, tc.locked(chains)}
			err := s.Prune(t.Context(), Retention{Chains: 1}, head.Snapshot, time.Now(), func(id string) error {
				head.FirstChain = id
				return s.PutHead(t.Context(), 5, head)
			})
			catalog, catalogErr := s.Catalog(t.Context())
			deltas, deltasErr := s.Deltas(t.Context(), head.Timeline, 0)
			if !errors.Is(err, ErrDeleteRefused) || catalogErr != nil || deltasErr != nil {
				t.Fatal(err, catalogErr, deltasErr)
			}
			var got outcome
			for _, snapshot := range catalog.Snapshots {
				if snapshot.StoredBytes == 1 {
					got.Snapshots = append(got.Snapshots, snapshot.Revision)
				}
			}
			for _, chain := range catalog.Chains() {
				got.Chains = append(got.Chains, chain.Revision)
			}
			for _, delta := range deltas {
				got.Deltas = append(got.Deltas, delta.Last)
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
