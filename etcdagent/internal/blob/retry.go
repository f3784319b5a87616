package blob

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	// firstContactTimeout limits retries if the bucket has never responded, because its address may be wrong.
	firstContactTimeout = 10 * time.Second
	outageTimeout       = 5 * time.Minute
	maxRetryDelay       = 5 * time.Second
	// smallObjectBytes is the size up to which an interrupted download restarts instead of resuming, because the head
	// and the bundle of backup format 1 may be overwritten in between.
	smallObjectBytes = 1 << 20
)

// WithRetries returns a store whose reads are retried after throttling, short outages and broken connections.
func WithRetries(s Store) Store {
	if b, ok := s.(bucket); ok {
		return &retryingBucket{bucket: b}
	}
	return s
}

type retryingBucket struct {
	bucket
	responded atomic.Bool
}

// retry repeats a request while the bucket is unreachable. The request returns minio's errors.
func (b *retryingBucket) retry(ctx context.Context, request func() error) error {
	start := time.Now()
	for delay := 100 * time.Millisecond; ; delay = min(2*delay, maxRetryDelay) {
		err := request()
		if response, ok := errors.AsType[minio.ErrorResponse](err); err == nil || ok && response.StatusCode != 0 {
			b.responded.Store(true)
		}
		timeout := firstContactTimeout
		if b.responded.Load() {
			timeout = outageTimeout
		}
		if err = b.classifyError(err); !IsUnreachable(err) || time.Since(start) > timeout {
			return err
		}
		if sleep.For(ctx, delay/2+rand.N(delay)) != nil { //nolint:gosec // The jitter only spreads the requests of a fleet.
			return err
		}
	}
}

// IsUnreachable reports whether an error has the reason StorageUnreachable.
func IsUnreachable(err error) bool {
	refusal, ok := errors.AsType[*agentapi.Refusal](err)
	return ok && refusal.Reason == agentapi.ReasonStorageUnreachable
}

func (b *retryingBucket) List(ctx context.Context, folder, prefix, after string) (objects []Object, err error) {
	err = b.retry(ctx, func() error {
		objects, err = b.list(ctx, folder, prefix, after)
		return err
	})
	return objects, err
}

func (b *retryingBucket) Get(ctx context.Context, name string) (reader io.ReadCloser, err error) {
	err = b.retry(ctx, func() error {
		body, info, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, b.key(name), minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		b.responded.Store(true)
		if info.Size < 0 || info.Size > smallObjectBytes {
			reader = &download{ctx: ctx, bucket: b, key: b.key(name), body: body}
			return nil
		}
		defer body.Close()
		data, err := io.ReadAll(body)
		reader = io.NopCloser(bytes.NewReader(data))
		return err
	})
	return reader, err
}

// download resumes reading an object after a broken connection. Its checksum reveals if it was replaced meanwhile.
type download struct {
	ctx    context.Context //nolint:containedctx // Read has no parameter for it.
	bucket *retryingBucket
	key    string
	body   io.ReadCloser
	offset int64
}

func (d *download) Read(p []byte) (n int, err error) {
	ended := false
	err = d.bucket.retry(d.ctx, func() error {
		if err := d.resume(); err != nil {
			return err
		}
		n, err = d.body.Read(p)
		d.offset += int64(n)
		ended = err == io.EOF //nolint:errorlint // A wrapped EOF is a broken connection.
		if err == nil || ended {
			return nil
		}
		_ = d.Close()
		if n > 0 {
			return nil
		}
		return err
	})
	if ended {
		return n, io.EOF
	}
	return n, err
}

func (d *download) resume() (err error) {
	if d.body != nil {
		return nil
	}
	var options minio.GetObjectOptions
	if d.offset > 0 {
		if err := options.SetRange(d.offset, 0); err != nil {
			return err
		}
	}
	d.body, _, _, err = minio.Core{Client: d.bucket.client}.GetObject(d.ctx, d.bucket.name, d.key, options)
	return err
}

func (d *download) Close() error {
	body := d.body
	d.body = nil
	if body == nil {
		return nil
	}
	return body.Close()
}
