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

// ahead is a revision that no tenant reaches.
const ahead = 1 << 50

// Turned is what a flood has seen: requests that were let in and waited, those that were turned away (429), and others.
type Turned struct{ Waited, Away, Failed atomic.Int64 }

// Flood asks, so many requests at a time, for a list as new as a revision that the tenant has not reached, until the context ends. Clients do so that remember
// more than their tenant does, as after it was restored from a backup. The API server has each request wait 3 seconds for the revision
// (k8s.io/apiserver, pkg/storage/cacher): a seat is taken, and hardly any CPU is used.
func Flood(ctx context.Context, config *rest.Config, requests int) (*Turned, error) {
	config = rest.CopyConfig(config)
	config.QPS, config.Timeout = -1, 0
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	url := fmt.Sprintf("%s/api/v1/namespaces/%s/configmaps?resourceVersionMatch=NotOlderThan&resourceVersion=%d", config.Host, namespace, ahead)
	told := &Turned{}
	for range requests {
		go func() {
			for ctx.Err() == nil {
				switch code := status(ctx, client, url); code {
				case http.StatusGatewayTimeout:
					told.Waited.Add(1)
				case http.StatusTooManyRequests:
					told.Away.Add(1)
					liststorm.Backoff(ctx)
				default:
					told.Failed.Add(1)
					liststorm.Backoff(ctx)
				}
			}
		}()
	}
	return told, nil
}

// status is how a request was answered; 0 if it was not.
func status(ctx context.Context, client *http.Client, url string) int {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0
	}
	answer, err := client.Do(request)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	if _, err := io.Copy(io.Discard, answer.Body); err != nil { // or the connection is used once only
		return 0
	}
	return answer.StatusCode
}
