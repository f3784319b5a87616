package exposition

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"
)

// defaultTimeout covers a scrape from connecting to the last byte.
const defaultTimeout = 10 * time.Second

// Result is the outcome of a scrape, as a metric label.
type Result string

// The outcomes of a scrape.
const (
	Succeeded     Result = "answered"
	Unreachable   Result = "unreachable"
	Untrusted     Result = "untrusted" // TLS verification failed
	TimedOut      Result = "late"
	Refused       Result = "refused"
	TooLarge      Result = "too-large"
	Unreadable    Result = "unreadable"
	NotConfigured Result = "unequipped" // the address or the credentials are missing
)

// Fault is a scrape error with its Result.
type Fault struct {
	Result Result
	Says   string // the error message
}

func (f *Fault) Error() string { return f.Says }

// Faultf formats a Fault.
func Faultf(r Result, format string, args ...any) *Fault {
	return &Fault{r, fmt.Sprintf(format, args...)}
}

// ResultOf classifies the error of a scrape.
func ResultOf(err error) Result {
	var f *Fault
	switch {
	case err == nil:
		return Succeeded
	case errors.As(err, &f):
		return f.Result
	}
	return Unreachable
}

// Request describes a scrape.
type Request struct {
	URL    string
	Trust  *tls.Config   // nil for plain HTTP
	Bearer string        // token; empty for none
	Within time.Duration // timeout; 10s if zero
}

// Fetch scrapes the wanted families. It returns the number of bytes read, also on an error. Connections are not reused,
// because most of the thousands of targets are scraped rarely.
func (w Wanted) Fetch(ctx context.Context, req Request, now func() time.Time) (scrape *Scrape, size int64, err error) {
	req.Within = cmp.Or(req.Within, defaultTimeout)
	ctx, cancel := context.WithTimeout(ctx, req.Within)
	defer cancel()
	response, err := req.send(ctx)
	if err != nil {
		return nil, 0, req.classify(ctx, err)
	}
	defer response.Body.Close()
	if err := checkResponse(response); err != nil {
		return nil, 0, err
	}
	body := &countingReader{from: response.Body}
	r, err := w.aggregate(body)
	if err != nil {
		return nil, body.n, req.classify(ctx, err)
	}
	return r.toScrape(now()), body.n, nil
}

func (req *Request) send(ctx context.Context) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, req.URL, http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "text/plain;version=0.0.4")
	request.Header.Set("User-Agent", "metapilot-cluster-scaler")
	if req.Bearer != "" {
		request.Header.Set("Authorization", "Bearer "+req.Bearer)
	}
	client := &http.Client{
		// Compression would cost CPU on a target that may be short of it, and would hide the response's size.
		Transport: &http.Transport{
			TLSClientConfig: req.Trust, DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: 64 << 10,
		},
		// Targets are untrusted, so redirects are not followed.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return client.Do(request)
}

// checkResponse rejects a response by its status and headers.
func checkResponse(r *http.Response) error {
	switch {
	case r.StatusCode == http.StatusTooManyRequests:
		return Faultf(Refused, "metrics scrape was rejected with HTTP 429")
	case r.StatusCode != http.StatusOK:
		return Faultf(Refused, "metrics scrape returned HTTP %d", r.StatusCode)
	case r.Header.Get("Content-Encoding") != "":
		return Faultf(Unreadable, "metrics response is compressed, although compression was not requested")
	case r.ContentLength > maxBytes:
		return Faultf(TooLarge, "metrics response is larger than %d MiB", maxBytes>>20)
	}
	return nil
}

// classify converts an error to a Fault.
func (req *Request) classify(ctx context.Context, err error) error {
	var fault *Fault
	var certificate *tls.CertificateVerificationError
	var network net.Error
	switch {
	case errors.As(err, &fault):
		return fault
	case errors.As(err, &certificate):
		return Faultf(Untrusted, "metrics scrape failed TLS verification: %s", quoteTruncated(certificate.Err.Error()))
	case errors.Is(ctx.Err(), context.DeadlineExceeded), errors.As(err, &network) && network.Timeout():
		return Faultf(TimedOut, "metrics scrape timed out after %s", req.Within)
	}
	return Faultf(Unreachable, "metrics scrape failed: %s", quoteTruncated(err.Error()))
}
