// Package blob stores named objects in a directory or an S3 bucket.
package blob

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"strings"
	"syscall"
	"time"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Object is an entry of a listing.
type Object struct {
	Name string // Without the folder.
	Size int64
}

// Store holds named objects. A missing object yields fs.ErrNotExist, and other failures an *agentapi.Refusal.
type Store interface {
	// Put creates an object atomically, and returns when it is durable. A size of -1 means unknown. If the name exists,
	// it returns fs.ErrExist, provided that the storage supports conditional writes.
	Put(ctx context.Context, name string, content io.Reader, size int64) error
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// Size returns the size of an object. On S3 it costs a read request, which is cheaper than a listing.
	Size(ctx context.Context, name string) (int64, error)
	// List returns the objects in a folder whose names start with prefix and sort after after, in order.
	List(ctx context.Context, folder, prefix, after string) ([]Object, error)
	// Delete ignores missing objects, and returns those that a lock or a policy protects.
	Delete(ctx context.Context, names []string) (refused []string, err error)
	// Sweep removes the remains of interrupted uploads to a folder that started before the given time.
	Sweep(ctx context.Context, folder string, before time.Time) error
	// String returns the location, for messages.
	String() string
}

// Open validates the options. It does not contact a bucket.
func Open(o agentapi.Storage) (Store, error) {
	prefix := strings.Trim(o.Prefix, "/")
	switch {
	case prefix != "" && (prefix == "." || !fs.ValidPath(prefix)):
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"the prefix %q has an empty, \".\" or \"..\" element", o.Prefix)
	case (o.Dir == "") == (o.Bucket == ""):
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "set exactly one of --dir and --s3-bucket")
	case o.Dir != "":
		return openDirectory(o.Dir, prefix)
	default:
		return openBucket(o, prefix)
	}
}

// ClassifyNoSpace turns a full-disk error into a Refusal with the reason NoSpace, and returns other errors unchanged.
func ClassifyNoSpace(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return agentapi.Refuse(agentapi.ReasonNoSpace, "%v; expand the volume", err)
	}
	return err
}

// classifyingReader converts read errors to Refusals, so that a broken connection is not mistaken for a damaged object.
type classifyingReader struct {
	io.ReadCloser
	classify func(error) error
}

func (r classifyingReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // A wrapped EOF is a broken connection, not the end.
		err = r.classify(err)
	}
	return n, err
}
