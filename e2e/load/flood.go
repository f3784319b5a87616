package load

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"

	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/overload/liststorm"
)

// futureRevision is a resourceVersion far beyond any that a tenant's etcd will reach.
const futureRevision = 1 << 50

// FloodCounts counts the responses to Flood's requests. TimedOut is the expected 504 of a request that was admitted,
// Rejected is a 429 from API Priority and Fairness, and Failed is any other status or a connection error.
type FloodCounts struct{ TimedOut, Rejected, Failed atomic.Int64 }

// Flood saturates the API server's concurrency limit at almost no CPU cost. It starts clients that, until ctx ends, list
// at a future resourceVersion. The server waits 3 seconds for that version, and then responds with 504.
func Flood(ctx context.Context, config *rest.Config, clients int) (*FloodCounts, error) {
	config = rest.CopyConfig(config)
	config.QPS, config.Timeout = -1, 0 // no client-side rate limit or timeout
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	url := fmt.Sprintf("%s/api/v1/namespaces/%s/configmaps?resourceVersionMatch=NotOlderThan&resourceVersion=%d", config.Host, namespace, futureRevision)
	counts := &FloodCounts{}
	for range clients {
		go func() {
			for ctx.Err() == nil {
				switch code := getStatusCode(ctx, client, url); code {
				case http.StatusGatewayTimeout:
					counts.TimedOut.Add(1)
				case http.StatusTooManyRequests:
					counts.Rejected.Add(1)
					liststorm.Backoff(ctx)
				default:
					counts.Failed.Add(1)
					liststorm.Backoff(ctx)
				}
			}
		}()
	}
	return counts, nil
}

// getStatusCode sends a GET request, and returns its HTTP status code, or 0 if there is no complete response.
func getStatusCode(ctx context.Context, client *http.Client, url string) int {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0
	}
	response, err := client.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil { // to reuse the connection
		return 0
	}
	return response.StatusCode
}
