// Package liststorm overloads a tenant through its own API, as a careless client does: it creates large objects, and
// then lists all of them repeatedly.
package liststorm

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/sleep"
)

// Target selects the component whose memory a storm fills.
type Target string

const (
	// APIServer lists ConfigMaps as a table, which the API server builds in memory from its watch cache.
	APIServer Target = "kube-apiserver"
	// Etcd lists Events. They have no watch cache, so etcd holds a copy of all of them for each request.
	Etcd Target = "etcd"
	// EtcdScan is Etcd with a selector that matches nothing, so the client receives almost no data.
	EtcdScan Target = "etcd-scan"
)

// Namespace is the tenant's namespace that holds the objects.
const Namespace = "default"

const (
	eventsPath = "/apis/events.k8s.io/v1/namespaces/" + Namespace + "/events"
	protobuf   = "application/vnd.kubernetes.protobuf"
)

var lists = map[Target]struct{ path, accept string }{
	APIServer: {"/api/v1/namespaces/" + Namespace + "/configmaps?includeObject=Object", "application/json;as=Table;v=v1;g=meta.k8s.io"},
	Etcd:      {eventsPath, protobuf},
	EtcdScan:  {eventsPath + "?labelSelector=app%3Dnone", protobuf},
}

// Request sends one request to an API server.
type Request func(ctx context.Context, client *http.Client, host string) error

// List is the target's Request. It discards the response.
func (t Target) List(ctx context.Context, client *http.Client, host string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, host+lists[t].path, http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("Accept", lists[t].accept)
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// Counts has the results of a storm's requests so far.
type Counts struct{ Answered, Failed atomic.Int64 }

// Start starts clients that repeat a request until the context ends. Users are assigned to clients round-robin.
func Start(ctx context.Context, request Request, clients int, users ...*rest.Config) (*Counts, error) {
	var connections []*http.Client
	for _, config := range users {
		config = rest.CopyConfig(config)
		config.Timeout = 0
		client, err := rest.HTTPClientFor(config)
		if err != nil {
			return nil, err
		}
		connections = append(connections, client)
	}
	counts := &Counts{}
	for i := range clients {
		go func() {
			for ctx.Err() == nil {
				if request(ctx, connections[i%len(connections)], users[0].Host) == nil {
					counts.Answered.Add(1)
				} else {
					counts.Failed.Add(1)
					Backoff(ctx)
				}
			}
		}()
	}
	return counts, nil
}

// Backoff waits briefly after a failed request.
func Backoff(ctx context.Context) {
	_ = sleep.For(ctx, 200*time.Millisecond)
}
