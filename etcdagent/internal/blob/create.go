package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
)

// createOnlyTransport adds "If-None-Match: *" to the requests that create an object. A policy of Amazon S3 that denies
// overwrites demands that header, and minio does not send it when it completes a multipart upload.
type createOnlyTransport struct {
	next http.RoundTripper
	// unsupported is set once the bucket has accepted an object only without the header.
	unsupported *atomic.Bool
}

// unsupportedByBucket remembers across Stores which buckets reject the header. A new Store's first upload may be a
// stream, which could not be repeated without the header.
var unsupportedByBucket sync.Map

func newCreateOnlyTransport(next http.RoundTripper, endpoint, bucket string) *createOnlyTransport {
	unsupported, _ := unsupportedByBucket.LoadOrStore(endpoint+"/"+bucket, new(atomic.Bool))
	return &createOnlyTransport{next: next, unsupported: unsupported.(*atomic.Bool)} //nolint:forcetypeassert // See above.
}

type unconditionalKey struct{}

func (t *createOnlyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	multipart := r.URL.Query().Has("uploadId")
	creates := r.Method == http.MethodPut && !multipart || r.Method == http.MethodPost && multipart
	if creates && !t.unsupported.Load() && r.Context().Value(unconditionalKey{}) == nil {
		r = r.Clone(r.Context())
		r.Header.Set("If-None-Match", "*")
	}
	return t.next.RoundTrip(r)
}

// Put creates an object. If the bucket rejects the upload although the object does not exist, it may not support
// If-None-Match, so Put tries once more without the header.
func (b bucket) Put(ctx context.Context, name string, content io.Reader, size int64) error {
	err := b.upload(ctx, name, content, size)
	rejected := hasStatus(err, http.StatusBadRequest, http.StatusPreconditionFailed, http.StatusNotImplemented)
	if !rejected && !hasStatus(err, http.StatusForbidden, http.StatusConflict) {
		return b.classifyError(err)
	}
	_, statErr := b.client.StatObject(ctx, b.name, b.key(name), minio.StatObjectOptions{})
	if statErr == nil {
		return fmt.Errorf("%s: %w", name, fs.ErrExist)
	}
	seeker, canRepeat := content.(io.Seeker)
	if !rejected || !canRepeat || b.transport.unsupported.Load() || !hasStatus(statErr, http.StatusNotFound) {
		return b.classifyError(err)
	}
	if _, err := seeker.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err = b.upload(context.WithValue(ctx, unconditionalKey{}, true), name, content, size); err == nil {
		b.transport.unsupported.Store(true)
	}
	return b.classifyError(err)
}

func hasStatus(err error, codes ...int) bool {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return slices.Contains(codes, response.StatusCode)
}
