package wire

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// maxBodyBytes allows for an order of 100,000 targets with 30 labels each, which takes about 100 MB.
const maxBodyBytes = 256 << 20

// Client calls one sidecar.
type Client struct {
	URL  string       // of the sidecar, such as https://prometheus-0.prometheus:9095
	HTTP *http.Client // from Access.Client; many shards may share one
}

// State returns the shard's current state.
func (c *Client) State(ctx context.Context) (*State, error) {
	return c.do(ctx, http.MethodGet, "/v1/state", nil)
}

// Order changes the shard's targets. If the shard rejects the order, the error is a *Problem.
func (c *Client) Order(ctx context.Context, o *Order) (*State, error) {
	body, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	return c.do(ctx, http.MethodPut, "/v1/order", body)
}

func (c *Client) do(ctx context.Context, method, path string, body []byte) (*State, error) {
	request, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(c.URL, "/")+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	in := json.NewDecoder(io.LimitReader(response.Body, maxBodyBytes))
	if response.StatusCode == http.StatusOK {
		state := &State{}
		if err := in.Decode(state); err != nil {
			return nil, fmt.Errorf("reading the response of %s%s: %w", c.URL, path, err)
		}
		return state, nil
	}
	problem := &Problem{}
	if err := in.Decode(problem); err != nil || problem.Reason == "" {
		return nil, fmt.Errorf("%s%s returned %s; check that this is a kvass sidecar", c.URL, path, response.Status)
	}
	return nil, problem
}

// Error implements error.
func (p *Problem) Error() string { return p.Message }

// Refused reports whether err is a *Problem with the given reason.
func Refused(err error, reason Reason) bool {
	var p *Problem
	return errors.As(err, &p) && p.Reason == reason
}
