package apiserver

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// maxOwnResponse bounds the responses to the gateway's own requests.
const maxOwnResponse = 8 << 20

// ownClient makes the gateway's own requests. The few that it needs do not justify the memory of client-go.
type ownClient struct {
	base      string
	identity  identity
	transport func() http.RoundTripper
}

// statusError is a response that is not a success.
type statusError struct {
	code int
	path string
}

func (e statusError) Error() string {
	return fmt.Sprintf("%s returned %d %s", e.path, e.code, http.StatusText(e.code))
}

// open sends a request with an optional JSON body, and returns the body of a successful response.
func (c *ownClient) open(ctx context.Context, method, path string, in any) (io.ReadCloser, error) {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, c.base+path, &body)
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{
		"Accept": {"application/json"}, "Content-Type": {"application/json"}, "User-Agent": {"api-gateway"},
	}
	c.identity.setHeaders(request.Header)
	response, err := c.transport().RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		response.Body.Close()
		return nil, statusError{response.StatusCode, request.URL.Path}
	}
	return response.Body, nil
}

// call decodes the JSON response to a request.
func (c *ownClient) call(ctx context.Context, method, path string, in, out any) error {
	body, err := c.open(ctx, method, path, in)
	if err != nil {
		return err
	}
	defer body.Close()
	data, err := io.ReadAll(io.LimitReader(body, maxOwnResponse))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, out)
}
