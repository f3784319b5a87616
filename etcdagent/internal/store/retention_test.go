package store

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/require"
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

func wantStored(t *testing.T, s *Store, want bool, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := s.Size(t.Context(), name); (err == nil) != want {
			t.Errorf("%s: got %v, want stored=%t", name, err, want)
		}
	}
}

func TestRetentionDeletesNothingUnlessItKnowsTheLatestSnapshot(t *testing.T) {
	for name, change := range map[string]func(s *Store, head format.Head) error{
		"another agent has stored a snapshot": func(s *Store, head format.Head) error {
			head.Snapshot = NextID(head.Snapshot)
			return s.PutHead(t.Context(), 5, head)
		},
		"the head is truncated": func(s *Store, _ format.Head) error {
			return os.Truncate(filepath.Join(s.String(), HeadName(4)), 10)
		},
		"the manifest is truncated": func(s *Store, head format.Head) error {
			return os.Truncate(filepath.Join(s.String(), ManifestName(head.Snapshot)), 10)
		},
		"a later release has stored a snapshot": func(s *Store, head format.Head) error {
			return s.Put(t.Context(), ManifestName(NextID(head.Snapshot)), strings.NewReader(`{"format": 3}`), -1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, head, chains := fourChains(t)
			require.NoError(t, change(s, head))
			if err := s.Prune(t.Context(), Retention{Chains: 1}, head.Snapshot, time.Now(), nil); err == nil {
				t.Error("retention succeeded")
			}
			wantStored(t, s, true, slices.Concat(chains...)...)
		})
	}
}

func TestRetentionSparesRunningUploadsAndOtherOwners(t *testing.T) {
	s, head, chains := fourChains(t)
	const foreign, abandoned = "0000000001-00000000", "0000000002-00000000"
	running := NextID(head.Snapshot)
	spared := []string{SnapshotName(foreign), SnapshotName(running), Delta{Timeline: running, First: 9, Last: 9}.Name()}
	for _, name := range append(spared, SnapshotName(abandoned)) {
		require.NoError(t, s.Put(t.Context(), name, strings.NewReader("x"), 1))
	}
	require.NoError(t, s.PutManifest(t.Context(), format.Manifest{ID: foreign, Owner: "other", SizeBytes: 1}))
	require.NoError(t, s.Prune(t.Context(), Retention{Chains: 1}, head.Snapshot, time.Now(), nil))
	wantStored(t, s, true, slices.Concat(spared, chains[3], []string{ManifestName(foreign)})...)
	wantStored(t, s, false, append(slices.Concat(chains[:3]...), SnapshotName(abandoned))...)
}

func TestDeltasStayUntilTheHeadRecordsTheirRemoval(t *testing.T) {
	s, head, chains := fourChains(t)
	s.Store = lockedStore{s.Store, chains[0][:2]}
	err := s.Prune(t.Context(), Retention{Chains: 1}, head.Snapshot, time.Now(), func(string) error { return fs.ErrExist })
	if !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v, want the failure to write the head", err)
	}
	wantStored(t, s, true, chains[0]...)
}
