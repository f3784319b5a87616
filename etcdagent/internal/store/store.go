// Package store defines the layout of a backup: the names of its objects, its catalog and its retention.
package store

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	snapshotFolder = "snapshots"
	deltaFolder    = "deltas"
	headFolder     = "heads"
	bundleFolder   = "credentials"

	maxDocumentBytes = 1 << 20
)

var (
	snapshotPattern = regexp.MustCompile(`^(\d{10}-[0-9a-f]{8})\.(json|snapshot)$`)
	deltaPattern    = regexp.MustCompile(`^(\d{10}-[0-9a-f]{8})_(\d{19})_(\d{19})(?:_(\d{19})_([0-9a-f]{16}))?\.delta$`)
	headPattern     = regexp.MustCompile(`^\d{19}\.json$`)
	bundlePattern   = regexp.MustCompile(`^\d{10}-[0-9a-f]{8}\.bin$`)
)

// Store is a backup under one prefix of a bucket or directory. Its objects are never overwritten.
type Store struct {
	blob.Store
	Keys format.Keys
	// beforeSnapshot hides the snapshots from this ID on, unless it is empty.
	beforeSnapshot string
}

// Open loads the keys and validates the options.
func Open(o agentapi.Storage) (*Store, error) {
	blobs, err := blob.Open(o)
	if err != nil {
		return nil, err
	}
	keys, err := format.LoadKeys(o.KeyFile)
	if err != nil {
		return nil, err
	}
	return &Store{blobs, keys, o.BeforeSnapshot}, nil
}

// NextID returns a snapshot ID that sorts after the given one. A random suffix avoids collisions between two writers.
func NextID(last string) string {
	sequence, _ := strconv.Atoi(last[:min(len(last), 10)])
	random := make([]byte, 4)
	_, _ = rand.Read(random) // It never fails.
	return fmt.Sprintf("%010d-%x", sequence+1, random)
}

// SnapshotName returns the name of a snapshot's data.
func SnapshotName(id string) string { return snapshotFolder + "/" + id + ".snapshot" }

// ManifestName returns the name of a snapshot's manifest.
func ManifestName(id string) string { return snapshotFolder + "/" + id + ".json" }

// Delta is an object with the revisions First to Last.
type Delta struct {
	Timeline    string
	First, Last int64
	Size        int64
	// Until and Digest complete the position at Last. Format 1 has them only in the head.
	Until  time.Time
	Digest string
}

// Name returns the delta's object name. The last revision precedes the first, so a listing can start after a snapshot.
func (d Delta) Name() string {
	name := fmt.Sprintf("%s/%s_%019d_%019d", deltaFolder, d.Timeline, d.Last, d.First)
	if d.Digest != "" {
		name += fmt.Sprintf("_%019d_%s", d.Until.UnixNano(), d.Digest)
	}
	return name + ".delta"
}

// Place returns the name for the delta's format.Label. It omits the last revision, which is not known at the start.
func (d Delta) Place() string { return fmt.Sprintf("%s/%s_%019d", deltaFolder, d.Timeline, d.First) }

// Deltas returns the deltas of a timeline that have revisions after the given one, ordered by their last revision.
func (s *Store) Deltas(ctx context.Context, timeline string, after int64) ([]Delta, error) {
	return s.listDeltas(ctx, timeline+"_", fmt.Sprintf("%s_%019d", timeline, after+1))
}

func (s *Store) listDeltas(ctx context.Context, prefix, after string) ([]Delta, error) {
	objects, err := s.List(ctx, deltaFolder, prefix, after)
	var deltas []Delta
	for _, object := range objects {
		if match := deltaPattern.FindStringSubmatch(object.Name); match != nil {
			last, _ := strconv.ParseInt(match[2], 10, 64)
			first, _ := strconv.ParseInt(match[3], 10, 64)
			until, _ := strconv.ParseInt(match[4], 10, 64)
			deltas = append(deltas, Delta{match[1], first, last, object.Size, time.Unix(0, until).UTC(), match[5]})
		}
	}
	return deltas, err
}

// Contiguous returns the deltas that continue from a revision without a gap, and the revision that they reach. Deltas
// may overlap, because an agent that was interrupted writes some revisions again.
func Contiguous(deltas []Delta, from int64) (run []Delta, reached int64) {
	for _, delta := range deltas {
		if delta.First <= from+1 && delta.Last > from {
			run, from = append(run, delta), delta.Last
		}
	}
	return run, from
}

// listNames returns the full names of a folder's objects that match, in order.
func (s *Store) listNames(ctx context.Context, folder string, pattern *regexp.Regexp) (names []string, err error) {
	objects, err := s.List(ctx, folder, "", "")
	for _, object := range objects {
		if pattern.MatchString(object.Name) {
			names = append(names, folder+"/"+object.Name)
		}
	}
	return names, err
}

// ignoreExisting treats fs.ErrExist as success. Use it for names that are unique to their content, where the error
// means that an earlier attempt succeeded but its response was lost.
func ignoreExisting(err error) error {
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// PutDelta stores an encoded delta. It can be repeated.
func (s *Store) PutDelta(ctx context.Context, delta Delta, encoded io.ReaderAt) error {
	return ignoreExisting(s.Put(ctx, delta.Name(), io.NewSectionReader(encoded, 0, delta.Size), delta.Size))
}

// PutManifest commits a snapshot.
func (s *Store) PutManifest(ctx context.Context, manifest format.Manifest) error {
	return ignoreExisting(s.putDocument(ctx, ManifestName(manifest.ID), manifest))
}

func (s *Store) putDocument(ctx context.Context, name string, value any) error {
	data, err := format.MarshalDocument(value)
	if err != nil {
		return err
	}
	return s.Put(ctx, name, bytes.NewReader(data), int64(len(data)))
}

func (s *Store) getDocument(ctx context.Context, name string, into any) error {
	in, err := s.Get(ctx, name)
	if err != nil {
		return err
	}
	defer in.Close()
	data, err := io.ReadAll(io.LimitReader(in, maxDocumentBytes))
	if err != nil {
		return err
	}
	return format.UnmarshalDocument(name, data, into)
}

// PutObject streams content into an object, and returns the stored size.
func (s *Store) PutObject(ctx context.Context, name, owner string, content io.Reader) (int64, error) {
	reader, writer := io.Pipe()
	counted, done := &counter{Writer: writer}, make(chan struct{})
	go func() {
		defer close(done)
		writer.CloseWithError(s.encode(counted, name, owner, content))
	}()
	err := s.Put(ctx, name, reader, -1)
	reader.Close()
	<-done
	return counted.n, ignoreExisting(err)
}

// PutBundle stores a credentials bundle, and returns its name for the head.
func (s *Store) PutBundle(ctx context.Context, owner string, bundle []byte) (string, error) {
	newest, err := s.NewestBundle(ctx)
	if err != nil {
		return "", err
	}
	name := bundleFolder + "/" + NextID(path.Base(newest)) + ".bin"
	var encoded bytes.Buffer
	if err := s.encode(&encoded, name, owner, bytes.NewReader(bundle)); err != nil {
		return "", err
	}
	return name, ignoreExisting(s.Put(ctx, name, bytes.NewReader(encoded.Bytes()), int64(encoded.Len())))
}

// NewestBundle returns the name of the credentials bundle that was stored last, or V1BundleName if there is none.
func (s *Store) NewestBundle(ctx context.Context) (string, error) {
	names, err := s.listNames(ctx, bundleFolder, bundlePattern)
	if len(names) == 0 {
		return V1BundleName, err
	}
	return names[len(names)-1], err
}

func (s *Store) encode(out io.Writer, name, owner string, content io.Reader) error {
	object, err := format.NewWriter(out, s.Keys, format.Label{Owner: owner, Place: name})
	if err != nil {
		return err
	}
	if _, err := io.Copy(object, content); err != nil {
		return err
	}
	return object.Close()
}

// ReadObject reads a snapshot or the bundle, as format.Read does.
func (s *Store) ReadObject(ctx context.Context, name, owner string, consume func(*bufio.Reader) error) error {
	in, err := s.Get(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		reason := agentapi.ReasonMissingSnapshot
		if strings.HasPrefix(name, bundleFolder) {
			reason = agentapi.ReasonMissingBundle
		}
		return agentapi.Refuse(reason, "%s is missing from %s", name, s)
	} else if err != nil {
		return err
	}
	defer in.Close()
	return format.Read(in, name, s.Keys, format.Label{Owner: owner, Place: name}, consume)
}

type counter struct {
	io.Writer
	n int64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	c.n += int64(n)
	return n, err
}
