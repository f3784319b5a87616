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

// longest body that either side reads, in bytes: an order of 100,000 targets with 30 labels each is about 100 MB.
const longest = 256 << 20

// Client of one shard.
type Client struct {
	URL  string       // of the sidecar, such as https://prometheus-0.prometheus:9095
	HTTP *http.Client // from Access.Client; many shards may share one
}

// State that the shard is in.
func (c *Client) State(ctx context.Context) (*State, error) {
	return c.ask(ctx, http.MethodGet, "/v1/state", nil)
}

// Order the shard to scrape other targets. The error is a *Problem if the shard refuses.
func (c *Client) Order(ctx context.Context, o *Order) (*State, error) {
	body, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	return c.ask(ctx, http.MethodPut, "/v1/order", body)
}

func (c *Client) ask(ctx context.Context, method, path string, body []byte) (*State, error) {
	request, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(c.URL, "/")+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	in := json.NewDecoder(io.LimitReader(response.Body, longest))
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

// Error is the problem for people.
func (p *Problem) Error() string { return p.Message }

// Refused says whether the error is a refusal for the reason.
func Refused(err error, why Reason) bool {
	var p *Problem
	return errors.As(err, &p) && p.Reason == why
}
