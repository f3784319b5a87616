// Package restore lists, verifies and restores etcd backups. It never writes to the backup or contacts etcd.
// An error that concerns the backup or its storage is a refusal with one of the documented reasons.
package restore

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

type (
	// Storage is the location of a backup.
	Storage = agentapi.Storage
	// Result describes restored data.
	Result = agentapi.Result
	// Refusal is an error with a reason.
	Refusal = agentapi.Refusal
)

// Backup is the backup of one cluster.
type Backup struct{ store *store.Store }

// Open validates the options and loads the keys.
func Open(storage Storage) (*Backup, error) {
	s, err := store.Open(storage)
	if err != nil {
		return nil, err
	}
	s.Store = blob.WithRetries(s.Store)
	return &Backup{s}, nil
}

// Request selects what to restore. The zero value selects the latest revision of any cluster's backup.
type Request struct {
	// Revision or Time select a point.
	Revision int64
	Time     time.Time
	// Owner must be the backup's identity. If it is empty, Cluster must be its NAMESPACE/NAME, unless that is empty too.
	Owner, Cluster string
	AllowForeign   bool
	// Progress receives a description of each step.
	Progress func(string)
	// KeepHistory skips the compaction, which takes a second copy of the data and does not change the hash.
	KeepHistory bool
}

func (r Request) report(format string, args ...any) {
	if r.Progress != nil {
		r.Progress(fmt.Sprintf(format, args...))
	}
}

// checkOrigin checks that the backup belongs to the requested cluster, and returns a Result with the backup's origin.
func (r Request) checkOrigin(origin format.Origin) (Result, error) {
	result := Result{Owner: origin.Owner, Cluster: origin.Cluster}
	got, want := origin.Owner, r.Owner
	if want == "" {
		got, want = origin.Cluster, r.Cluster
	}
	result.Foreign = want != "" && got != want
	if result.Foreign && !r.AllowForeign {
		return result, agentapi.Refuse(agentapi.ReasonForeign,
			"the backup belongs to %q, not to %q; %s", got, want, r.foreignRemedy(origin))
	}
	return result, nil
}

// foreignRemedy returns the advice for a backup of another cluster. A recreated cluster is a special case, because
// allowForeign would leave it with new CAs.
func (r Request) foreignRemedy(origin format.Origin) string {
	if r.Cluster == "" || r.Cluster != origin.Cluster {
		return "check the prefix, or set allowForeign"
	}
	return "an earlier cluster with this name wrote it. To get its CAs and keys back too, delete this cluster and create it " +
		"with initialData: Restore. allowForeign restores only the data, so its nodes, kubeconfigs and tokens stay invalid"
}

// Restore writes the verified database to path, compacted if it has much history. It removes the file on failure, and
// does not sync it.
func (b *Backup) Restore(ctx context.Context, request Request, path string) (result Result, err error) {
	start := time.Now()
	switch plan, planErr := b.plan(ctx, request); {
	case isNoBackup(planErr):
		result, err = b.restoreStock(ctx, request, path, planErr)
	case planErr != nil:
		return Result{}, planErr
	default:
		if result, err = request.checkOrigin(plan.snapshot.Origin); err == nil {
			err = b.build(ctx, request, plan, path, &result)
		}
	}
	if err != nil {
		_ = writeback.Remove(path) // It may not exist.
		return Result{}, blob.ClassifyNoSpace(err)
	}
	result.Done, result.StartTime, result.Seconds = true, start.UTC(), time.Since(start).Seconds()
	return result, nil
}

func (b *Backup) build(ctx context.Context, request Request, plan *plan, path string, result *Result) error {
	request.report("downloading the snapshot of revision %d (%d MiB)", plan.snapshot.Revision, plan.snapshot.SizeBytes>>20)
	if err := b.download(ctx, plan.snapshot, path); err != nil {
		return err
	}
	replayed, err := b.replay(ctx, request, plan, path)
	if err != nil {
		return err
	}
	request.report("hashing revision %d", replayed.revision)
	summary, err := database.Summarize(path, replayed.checkpoints)
	if err != nil {
		return err
	}
	if summary.Revision != replayed.revision {
		return format.Corrupt(store.SnapshotName(plan.snapshot.ID),
			fmt.Sprintf("it leads to revision %d instead of %d", summary.Revision, replayed.revision))
	}
	result.HighestRevision, result.DataTime, result.EtcdVersion = plan.highest, replayed.time, plan.snapshot.EtcdVersion
	return compactAndFillResult(ctx, request, path, summary, result)
}

// compactAndFillResult fills in the result, and compacts the database if it is over 20% larger than its current keys.
func compactAndFillResult(ctx context.Context, request Request, path string, summary database.Summary, result *Result) (err error) {
	result.Revision, result.HighestRevision = summary.Revision, max(result.HighestRevision, summary.Revision)
	result.Hash, result.VerifiedRevision = summary.Hash, summary.VerifiedRevision
	result.Keys, result.SizeBytes, result.HasCompactionKey = summary.Keys, summary.SizeBytes, summary.HasCompactionKey
	result.KMSPlugins, result.KMSSamples = summary.KMSPlugins, summary.KMSSamples
	if !request.KeepHistory && summary.SizeBytes > summary.LiveBytes+summary.LiveBytes/5 {
		request.report("removing the history")
		if result.SizeBytes, err = database.Compact(ctx, path, summary); err != nil {
			return err
		}
	}
	return os.Truncate(path, result.SizeBytes) // bbolt may have grown the file ahead of its use.
}

func (b *Backup) download(ctx context.Context, snapshot store.Snapshot, path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	err = b.store.ReadObject(ctx, store.SnapshotName(snapshot.ID), snapshot.Owner, func(content *bufio.Reader) error {
		_, err := content.WriteTo(cancelableWriter{ctx, writeback.NewWriter(file)})
		return err
	})
	return errors.Join(err, file.Close())
}

type cancelableWriter struct {
	ctx context.Context
	out io.Writer
}

func (w cancelableWriter) Write(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.out.Write(p)
}

// Bundle returns the stored credentials bundle, or nil if the backup has none.
func (b *Backup) Bundle(ctx context.Context, request Request) ([]byte, Result, error) {
	catalog, err := b.catalog(ctx)
	if isNoBackup(err) {
		in, result, err := b.openStock(ctx, request, err)
		if err == nil {
			in.Close()
		}
		return nil, result, err
	} else if err != nil {
		return nil, Result{}, err
	}
	return b.readBundle(ctx, request, catalog)
}

func (b *Backup) readBundle(ctx context.Context, request Request, catalog *store.Catalog) ([]byte, Result, error) {
	origin := catalog.Head.Origin
	if readable := catalog.Readable(); catalog.HeadDamage != nil && len(readable) > 0 {
		origin = readable[len(readable)-1].Origin
	}
	result, err := request.checkOrigin(origin)
	result.Moved = catalog.Head.Moved
	if err != nil || catalog.HeadDamage == nil && !catalog.Head.Credentials {
		return nil, result, err
	}
	bundle, err := b.downloadBundle(ctx, catalog, origin.Owner)
	if err != nil && (catalog.Head.Credentials || agentapi.AsRefusal(err).Reason != agentapi.ReasonMissingBundle) {
		return nil, result, err
	}
	result.HasBundle = bundle != nil
	return bundle, result, nil
}

func (b *Backup) downloadBundle(ctx context.Context, catalog *store.Catalog, owner string) (bundle []byte, err error) {
	name := cmp.Or(catalog.Head.Bundle, store.V1BundleName)
	if catalog.HeadDamage != nil {
		if name, err = b.store.NewestBundle(ctx); err != nil {
			return nil, err
		}
	}
	err = b.store.ReadObject(ctx, name, owner, func(content *bufio.Reader) (err error) {
		bundle, err = io.ReadAll(content)
		return err
	})
	return bundle, err
}

// Verify restores into a temporary file in scratchDir, reads the credentials bundle, and discards both.
func (b *Backup) Verify(ctx context.Context, request Request, scratchDir string) (Result, error) {
	dir, err := os.MkdirTemp(scratchDir, "etcd-verify-")
	if err != nil {
		return Result{}, err
	}
	defer writeback.RemoveAll(dir)
	result, err := b.Restore(ctx, request, filepath.Join(dir, "db"))
	if err != nil {
		return Result{}, err
	}
	bundle, _, err := b.Bundle(ctx, request)
	if err != nil {
		return Result{}, err
	}
	result.HasBundle = bundle != nil
	return result, nil
}

// Export writes a snapshot that "etcdutl snapshot restore" accepts. The file appears only when it is complete,
// and replaces nothing but another snapshot.
func (b *Backup) Export(ctx context.Context, request Request, path string) (Result, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > 0 {
		if _, err := database.Revision(path); err != nil {
			return Result{}, fmt.Errorf("%s exists and is not an etcd snapshot, so it is not replaced; choose another file", path)
		}
	}
	head, _, _ := b.store.Head(ctx) // Restore reports a failure to read the head.
	if err := head.Moved.Check(request.Revision, request.Time); err != nil {
		return Result{}, err
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".etcd-export-")
	if err != nil {
		return Result{}, fmt.Errorf("cannot write %s: %w", path, err)
	}
	defer writeback.Remove(file.Name())
	file.Close()
	result, err := b.Restore(ctx, request, file.Name())
	if err != nil {
		return Result{}, err
	}
	if err := appendChecksum(file.Name()); err != nil {
		return Result{}, blob.ClassifyNoSpace(err)
	}
	return result, os.Rename(file.Name(), path)
}

func appendChecksum(path string) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	sum := sha256.New()
	if _, err = io.Copy(sum, file); err == nil {
		_, err = file.Write(sum.Sum(nil))
	}
	return errors.Join(err, file.Sync(), file.Close())
}
