package blob

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// partSize is the memory that an upload uses. S3 allows 10,000 parts.
	partSize = 16 << 20
	// stallTimeout ends a request that transfers nothing for this long.
	stallTimeout = 20 * time.Second
	dialTimeout  = 5 * time.Second
	connections  = 16
)

// bucket is a Store in an S3 bucket.
type bucket struct {
	client       *minio.Client
	name, prefix string
	// encryption is nil for the bucket's default.
	encryption encrypt.ServerSide
	transport  *createOnlyTransport
}

func openBucket(o agentapi.Storage, prefix string) (Store, error) {
	transport, err := newTransport(o.CredentialsDir)
	if err != nil {
		return nil, err
	}
	return newBucket(o, prefix, transport)
}

func newBucket(o agentapi.Storage, prefix string, transport http.RoundTripper) (Store, error) {
	endpoint, err := url.Parse(cmp.Or(o.Endpoint, "https://s3.amazonaws.com"))
	if err != nil || !isServiceURL(endpoint) {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"the S3 endpoint must have the form https://HOST[:PORT] or http://HOST[:PORT]")
	}
	lookup, known := map[string]minio.BucketLookupType{
		"": minio.BucketLookupAuto, "Path": minio.BucketLookupPath, "VirtualHosted": minio.BucketLookupDNS,
	}[o.Addressing]
	if !known {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "the S3 addressing is %q; use Path or VirtualHosted", o.Addressing)
	}
	credentials, err := newCredentials(o)
	if err != nil {
		return nil, err
	}
	createOnly := newCreateOnlyTransport(transport, endpoint.Host, o.Bucket)
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: credentials, Secure: endpoint.Scheme == "https", Region: o.Region, Transport: createOnly, MaxRetries: 3,
		BucketLookup: lookup,
	})
	if err != nil {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "invalid S3 endpoint: %v", err)
	}
	b := bucket{client: client, name: o.Bucket, prefix: prefix, transport: createOnly}
	if o.KMSKeyID != "" {
		b.encryption, err = encrypt.NewSSEKMS(o.KMSKeyID, nil)
	}
	return b, err
}

func isServiceURL(u *url.URL) bool {
	return (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil && strings.Trim(u.Path, "/") == ""
}

func newTransport(credentialsDir string) (*http.Transport, error) {
	config, err := mounted.TLS(credentialsDir)
	if err != nil {
		return nil, err
	}
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableCompression: true,
		MaxIdleConnsPerHost: connections, IdleConnTimeout: stallTimeout / 2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return idleTimeoutConn{conn}, nil
		},
	}, nil
}

// idleTimeoutConn fails after stallTimeout without traffic. A timeout per request would limit the size of snapshots.
type idleTimeoutConn struct{ net.Conn }

func (c idleTimeoutConn) Read(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // It fails only on a closed connection, as Read does then.
	return c.Conn.Read(p)
}

func (c idleTimeoutConn) Write(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout))
	return c.Conn.Write(p)
}

func (b bucket) String() string { return "s3://" + path.Join(b.name, b.prefix) }

func (b bucket) key(name string) string { return path.Join(b.prefix, name) }

// upload makes one attempt to store an object, and returns minio's error unclassified.
func (b bucket) upload(ctx context.Context, name string, content io.Reader, size int64) error {
	// Content-MD5 is the one checksum that every S3 implementation verifies, and object lock requires it. For Google
	// Cloud Storage, minio sends a stream in one request and rejects the option. Snapshots are read back in any case.
	sendMD5 := size >= 0 || !s3utils.IsGoogleEndpoint(*b.client.EndpointURL())
	_, err := b.client.PutObject(ctx, b.name, b.key(name), content, size, minio.PutObjectOptions{
		PartSize: partSize, SendContentMd5: sendMD5, DisableContentSha256: true, ServerSideEncryption: b.encryption,
	})
	return err
}

func (b bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	body, _, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, b.key(name), minio.GetObjectOptions{})
	if err != nil {
		return nil, b.classifyError(err)
	}
	return classifyingReader{body, b.classifyError}, nil
}

func (b bucket) Size(ctx context.Context, name string) (int64, error) {
	info, err := b.client.StatObject(ctx, b.name, b.key(name), minio.StatObjectOptions{})
	return info.Size, b.classifyError(err)
}

func (b bucket) List(ctx context.Context, folder, prefix, after string) ([]Object, error) {
	objects, err := b.list(ctx, folder, prefix, after)
	return objects, b.classifyError(err)
}

func (b bucket) list(ctx context.Context, folder, prefix, after string) ([]Object, error) {
	folder = b.key(folder) + "/"
	options := minio.ListObjectsOptions{Prefix: folder + prefix}
	if after != "" {
		options.StartAfter = folder + after
	}
	var objects []Object
	for object := range b.client.ListObjectsIter(ctx, b.name, options) {
		if object.Err != nil {
			return nil, object.Err
		}
		if name := strings.TrimPrefix(object.Key, folder); name > after && !strings.Contains(name, "/") {
			objects = append(objects, Object{name, object.Size})
		}
	}
	slices.SortFunc(objects, func(a, b Object) int { return strings.Compare(a.Name, b.Name) })
	return objects, ctx.Err() // The iterator ends silently when it is canceled.
}

// Delete sends one request per object, because not every implementation has the bulk request.
func (b bucket) Delete(ctx context.Context, names []string) (refused []string, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(connections / 2)
	var mu sync.Mutex
	for _, name := range names {
		group.Go(func() error {
			err := b.client.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{})
			// Implementations differ in how they report a locked object.
			if hasStatus(err, http.StatusBadRequest, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusConflict) {
				mu.Lock()
				defer mu.Unlock()
				refused = append(refused, name)
			} else if err = b.classifyError(err); !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return nil
		})
	}
	err = group.Wait()
	return refused, err
}

func (b bucket) Sweep(ctx context.Context, folder string, before time.Time) error {
	core := minio.Core{Client: b.client}
	listing, err := core.ListMultipartUploads(ctx, b.name, b.key(folder)+"/", "", "", "/", 1000)
	for _, upload := range listing.Uploads {
		if err == nil && upload.Initiated.Before(before) {
			err = core.AbortMultipartUpload(ctx, b.name, upload.Key, upload.UploadID)
		}
	}
	return b.classifyError(err)
}

// classifyError converts an error from minio to fs.ErrNotExist, or to a Refusal with a reason and a remedy.
func (b bucket) classifyError(err error) error {
	if _, classified := errors.AsType[*agentapi.Refusal](err); classified || err == nil {
		return err
	}
	response, _ := errors.AsType[minio.ErrorResponse](err)
	at := b.client.EndpointURL()
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	switch {
	case untrusted:
		return agentapi.Refuse(agentapi.ReasonStorageUnreachable,
			"cannot reach %s at %s: %v; add its CA to the S3 Secret as %s", b, at, err, agentapi.CAFile)
	case response.Code == minio.NoSuchKey:
		return fmt.Errorf("%s: %w", response.Key, fs.ErrNotExist)
	case response.Code == minio.NoSuchBucket:
		return agentapi.Refuse(agentapi.ReasonBucketNotFound, "there is no bucket %s at %s; create it", b.name, at)
	case response.StatusCode == http.StatusForbidden, response.StatusCode == http.StatusUnauthorized:
		return agentapi.Refuse(agentapi.ReasonAccessDenied,
			"%s denied access to %s (%s); check the credentials and the bucket policy", at, b, response.Code)
	case response.StatusCode == http.StatusInsufficientStorage:
		return agentapi.Refuse(agentapi.ReasonNoSpace, "%s is full: %v", b, err)
	case response.StatusCode == http.StatusBadRequest, response.StatusCode == http.StatusMovedPermanently:
		return agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"%s rejected a request for %s (%s: %v); check the bucket, region and endpoint", at, b, response.Code, err)
	default:
		return agentapi.Refuse(agentapi.ReasonStorageUnreachable, "cannot reach %s at %s: %v", b, at, err)
	}
}
