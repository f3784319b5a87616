package backup

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// errRestart ends a session without a failure.
var errRestart = errors.New("restarting the session")

// session is one attempt to back up from one etcd member. It writes one timeline, and ends at the first failure.
type session struct {
	*Agent
	store  *store.Store
	member *replica.Member
	origin format.Origin
	// lastID is the highest snapshot ID in use.
	lastID string
	// liveHash is the last HashKV result between snapshots, which is written to the next delta.
	liveHash     atomic.Pointer[format.Checkpoint]
	snapshotting atomic.Bool
	// storageUnreachable is true while the upload of a delta is being retried.
	storageUnreachable atomic.Bool

	// headMu serializes writes of the head, and guards the fields below.
	headMu sync.Mutex
	// head is the last stored head, advanced to the end of the stored deltas. headSequence is its sequence number.
	head         format.Head
	headSequence int64
	latest       format.Manifest
	// streamed is the end of the stored deltas. The head follows it once the timeline's snapshot is committed.
	streamed format.Position
}

func (a *Agent) runSession(ctx context.Context) error {
	s := &session{Agent: a}
	catalog, intact, err := s.openStore(ctx)
	if err != nil {
		return err
	}
	if err := s.recordMove(ctx); err != nil {
		return err
	}
	if err := s.connect(ctx); err != nil {
		return err
	}
	defer s.member.Close()
	resume, err := s.admit(ctx, catalog, s.member.Initial)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	startStream := func(from format.Position) {
		if a.options.DeltaInterval > 0 {
			group.Go(func() error { return s.keepStreaming(ctx, from) })
		}
	}
	group.Go(func() error {
		if resume && intact {
			startStream(s.head.Position)
		} else if err := s.snapshotWithBackoff(ctx, startStream); err != nil {
			return err
		}
		return s.maintain(ctx)
	})
	if err := group.Wait(); !errors.Is(err, replica.ErrCompacted) {
		return err
	}
	a.log.Warn("etcd has compacted changes that are not backed up; a new snapshot follows")
	return errRestart
}

// openStore reads the head, and reports whether the latest chain is complete.
func (s *session) openStore(ctx context.Context) (catalog *store.Catalog, intact bool, err error) {
	if s.store, err = store.Open(s.options.Storage); err != nil {
		return nil, false, err
	}
	if catalog, err = s.store.Catalog(ctx); err != nil {
		return nil, false, err
	}
	s.head, s.headSequence, s.lastID = catalog.Head, catalog.HeadSequence, catalog.LastID
	readable := catalog.Readable()
	if catalog.HeadDamage != nil && len(readable) > 0 { // The newest manifest replaces a damaged head.
		newest := readable[len(readable)-1]
		s.head = format.Head{Origin: newest.Origin, Position: newest.Position, Snapshot: newest.ID, Checkpoint: newest.Checkpoint}
	}
	if err := s.checkOwner(readable); err != nil {
		return nil, false, err
	}
	if intact, err = s.audit(ctx, catalog); err != nil {
		return nil, false, err
	}
	if intact {
		latest, _ := catalog.Find(s.head.Snapshot)
		s.latest = latest.Manifest
		s.reportHead(s.head, s.latest)
	} else {
		s.bundle = storedBundle{}
		s.locked(func() { s.status = Status{Refusal: s.status.Refusal, History: s.status.History} })
	}
	return catalog, intact, s.checkOtherWriter()
}

func (s *session) checkOwner(snapshots []store.Snapshot) error {
	owners := []string{s.head.Owner}
	for _, snapshot := range snapshots {
		owners = append(owners, snapshot.Owner)
	}
	for _, owner := range owners {
		if owner != "" && owner != s.options.Owner {
			return agentapi.Refuse(agentapi.ReasonForeign,
				"%s holds the backup of %q, not of %q; %s", s.store, owner, s.options.Owner, s.foreignRemedy())
		}
	}
	return nil
}

// foreignRemedy returns the advice for a store of another owner, with a special case for a recreated cluster.
func (s *session) foreignRemedy() string {
	if s.head.Cluster == "" || s.head.Cluster != s.options.Cluster {
		return "choose another prefix"
	}
	return "an earlier cluster with this name wrote it, and the present one has started empty. To get the earlier one back, " +
		"create the cluster again with initialData: Restore, which discards the present data, and run metapilot etcd restore. " +
		"To keep the present one, choose another prefix"
}

// connect tries each member once. It starts with the one after the last used, which may have caused the last failure.
func (s *session) connect(ctx context.Context) (err error) {
	etcd := replica.Cluster{Next: s.nextEndpoint}
	etcd.Endpoints, etcd.CredentialsDir = s.options.Endpoints, s.options.EtcdCredentialsDir
	s.member, err = etcd.Connect(ctx)
	s.nextEndpoint = etcd.Next + 1
	if err != nil {
		return err
	}
	s.origin = format.Origin{Owner: s.options.Owner, Cluster: s.options.Cluster, ClusterID: s.member.Initial.ClusterID}
	return nil
}

// headAndManifest returns the head and the manifest of its snapshot.
func (s *session) headAndManifest() (format.Head, format.Manifest) {
	s.headMu.Lock()
	defer s.headMu.Unlock()
	return s.head, s.latest
}
