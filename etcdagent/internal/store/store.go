// Package store is the layout of a backup: the names of its objects, its catalog and its retention.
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
	"regexp"
	"strconv"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Names in the store.
const (
	HeadName       = "head.json"
	BundleName     = "credentials.bin"
	snapshotFolder = "snapshots"
	deltaFolder    = "deltas"

	maxDocumentBytes = 1 << 20
)

var (
	snapshotPattern = regexp.MustCompile(`^(\d{10}-[0-9a-f]{8})\.(json|snapshot)$`)
	deltaPattern    = regexp.MustCompile(`^(\d{10}-[0-9a-f]{8})_(\d{19})_(\d{19})\.delta$`)
)

// Store is one prefix of a bucket or directory.
type Store struct {
	blob.Store
	Keys format.Keys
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
	return &Store{blobs, keys}, nil
}

// NextID returns a snapshot ID that sorts after the given one. Its random part keeps two writers apart.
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
}

// Name starts with the last revision, so that a listing can start after a snapshot.
func (d Delta) Name() string {
	return fmt.Sprintf("%s/%s_%019d_%019d.delta", deltaFolder, d.Timeline, d.Last, d.First)
}

// Place is the delta's place in its label. It has only what is known when the delta is started.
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
			deltas = append(deltas, Delta{match[1], first, last, object.Size})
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

// PutDocument writes the head or a manifest.
func (s *Store) PutDocument(ctx context.Context, name string, value any) error {
	data, err := format.MarshalDocument(value)
	if err != nil {
		return err
	}
	return s.Put(ctx, name, bytes.NewReader(data), int64(len(data)))
}

// GetDocument reads the head or a manifest.
func (s *Store) GetDocument(ctx context.Context, name string, into any) error {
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
	return counted.n, err
}

// PutBundle stores the credentials bundle.
func (s *Store) PutBundle(ctx context.Context, owner string, bundle []byte) error {
	var encoded bytes.Buffer
	if err := s.encode(&encoded, BundleName, owner, bytes.NewReader(bundle)); err != nil {
		return err
	}
	return s.Put(ctx, BundleName, bytes.NewReader(encoded.Bytes()), int64(encoded.Len()))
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
		if name == BundleName {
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
