// Package promclient queries the HTTP API of Prometheus and of compatible servers such as Thanos, Mimir and
// VictoriaMetrics.
//
// It never follows redirects, which could leak credentials, and keeps credentials out of its errors. It decodes results
// itself, because the typed client of client_golang reads a null sample as zero and drops the server's error text.
package promclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"
)

// Client runs PromQL queries. It is safe for concurrent use.
type Client struct {
	api         api.Client
	options     Options
	headers     http.Header
	address     string // the URL without credentials and query, for messages
	urlPassword string
	urlQuery    string
}

// New validates the options and reads the credential files. It sends no request.
func New(o Options) (*Client, error) {
	u, err := url.Parse(o.URL)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		// The URL is not quoted, because it may contain a password.
		return nil, errors.New("invalid Prometheus URL: expected one like http://prometheus.monitoring:9090")
	}
	c := &Client{address: publicAddress(u), urlQuery: u.RawQuery}
	if o.Username == "" && u.User != nil {
		o.Username = u.User.Username()
		c.urlPassword, _ = u.User.Password()
	}
	u.User = nil
	if err := o.validate(); err != nil {
		return nil, err
	}
	if c.headers, err = o.headers(); err != nil {
		return nil, err
	}
	c.headers.Set("Accept-Encoding", "gzip")
	c.headers.Set("User-Agent", cmp.Or(o.UserAgent, "metapilot"))
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.MaxResponseBytes = cmp.Or(o.MaxResponseBytes, defaultMaxResponseBytes)
	transport, err := newTransport(o, c.urlPassword)
	if err != nil {
		return nil, fmt.Errorf("loading Prometheus credentials: %w", err)
	}
	c.options = o
	c.api, err = api.NewClient(api.Config{Address: u.String(), Client: &http.Client{
		Transport:     limitedTransport{transport, o.MaxResponseBytes},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}})
	return c, err
}

// Query runs an instant query at the server's current time. Each series has one point. If the response is partial, it
// returns the series together with an error that matches ErrPartial.
func (c *Client) Query(ctx context.Context, query string) ([]Series, error) {
	return c.run(ctx, "/api/v1/query", "vector", url.Values{"query": {query}})
}

// QueryRange runs a range query; both ends are inclusive. It reports a partial response as Query does.
func (c *Client) QueryRange(ctx context.Context, query string, start, end time.Time, step time.Duration) ([]Series, error) {
	return c.run(ctx, "/api/v1/query_range", "matrix", url.Values{
		"query": {query}, "start": {formatTime(start)}, "end": {formatTime(end)}, "step": {formatStep(step)},
	})
}

func formatTime(t time.Time) string {
	return strconv.FormatFloat(float64(t.UnixMilli())/1000, 'f', -1, 64)
}

// formatStep returns a Prometheus duration, which cannot have a fraction.
func formatStep(step time.Duration) string {
	if step%time.Second == 0 {
		return fmt.Sprintf("%ds", step/time.Second)
	}
	return fmt.Sprintf("%dms", step.Milliseconds())
}

func (c *Client) run(ctx context.Context, endpoint, resultType string, form url.Values) ([]Series, error) {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	deadline, _ := ctx.Deadline() // The server should stop evaluating when the client stops waiting.
	form.Set("timeout", strconv.FormatFloat(max(time.Until(deadline).Seconds(), 0.001), 'f', 3, 64))
	response, body, err := c.postOrGet(ctx, endpoint, form) //nolint:bodyclose // api.Client has read and closed it
	if err != nil {
		return nil, c.requestError(ctx, err)
	}
	return c.decode(response, body, resultType)
}

// postOrGet uses POST, because a query may be too long for a URL, and falls back to GET for proxies that allow no POST.
func (c *Client) postOrGet(ctx context.Context, endpoint string, form url.Values) (*http.Response, []byte, error) {
	u := c.api.URL(endpoint, nil)
	response, body, err := c.send(ctx, http.MethodPost, u, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, nil, err
	}
	switch response.StatusCode {
	case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented:
		query := u.Query()
		maps.Copy(query, form)
		u.RawQuery = query.Encode()
		return c.send(ctx, http.MethodGet, u, http.NoBody)
	}
	return response, body, nil
}

func (c *Client) send(ctx context.Context, method string, u *url.URL, body io.Reader) (*http.Response, []byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, nil, err
	}
	request.Header = c.headers.Clone()
	if method == http.MethodPost {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return c.api.Do(ctx, request)
}
