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

// futureRevision is a revision that no tenant reaches.
const futureRevision = 1 << 50

// Turned counts the outcomes of a flood's requests: admitted but timed out (Waited), rejected with 429 (Away), and any
// other outcome (Failed).
type Turned struct{ Waited, Away, Failed atomic.Int64 }

// Flood sends concurrent lists at a future revision until the context ends, as clients do after a restore. The watch cache
// blocks each for 3 seconds, so it occupies a Priority and Fairness seat but uses almost no CPU.
func Flood(ctx context.Context, config *rest.Config, requests int) (*Turned, error) {
	config = rest.CopyConfig(config)
	config.QPS, config.Timeout = -1, 0
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	url := fmt.Sprintf("%s/api/v1/namespaces/%s/configmaps?resourceVersionMatch=NotOlderThan&resourceVersion=%d", config.Host, namespace, futureRevision)
	counts := &Turned{}
	for range requests {
		go func() {
			for ctx.Err() == nil {
				switch code := status(ctx, client, url); code {
				case http.StatusGatewayTimeout:
					counts.Waited.Add(1)
				case http.StatusTooManyRequests:
					counts.Away.Add(1)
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

// status returns the HTTP status of a request, or 0 if it failed.
func status(ctx context.Context, client *http.Client, url string) int {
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
