package load

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/overload/liststorm"
)

// Pattern is a kind of overload. Before it starts, Fill must have been called for both the Etcd and APIServer targets.
type Pattern struct {
	Name           string
	Users, Clients int
	request        liststorm.Request
}

const (
	// retryTimeout is the timeout of clients that give up and retry early. It is a few times the duration of one list.
	retryTimeout    = 2 * time.Second
	floodEventBytes = 10_000
)

// Patterns are overloads that happen in practice. The last one adds events.
var Patterns = []Pattern{
	{"lists", 1, 12, Etcd.List},
	{"selector", 1, 12, EtcdScan.List},
	{"informers", 1, 12, syncInformers},
	{"users", 24, 24, Etcd.List},
	{"retries", 1, 40, func(ctx context.Context, client *http.Client, host string) error {
		ctx, cancel := context.WithTimeout(ctx, retryTimeout)
		defer cancel()
		return Etcd.List(ctx, client, host)
	}},
	{"events", 1, 32, writeEvent},
}

// Start repeats the pattern's request until the context ends. Its clients are distributed evenly over the users.
func (p Pattern) Start(ctx context.Context, users ...*rest.Config) (*StormCounts, error) {
	return liststorm.Start(ctx, p.request, p.Clients, users[:p.Users]...)
}

// syncInformers makes the requests of a controller that starts, fills its caches and crashes. It keeps no object.
func syncInformers(ctx context.Context, client *http.Client, host string) error {
	for _, resource := range []string{"configmaps", "events"} {
		url := host + "/api/v1/" + resource + "?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
		if err := sendRequest(ctx, client, http.MethodGet, url, "", readInitialEvents); err != nil {
			return err
		}
	}
	return nil
}

// readInitialEvents reads a watch stream up to the bookmark that ends its initial events, without decoding it.
func readInitialEvents(body io.Reader) error {
	marker := []byte(metav1.InitialEventsAnnotationKey)
	for buffer, kept := make([]byte, 64<<10), 0; ; {
		n, err := body.Read(buffer[kept:])
		read := buffer[:kept+n]
		if bytes.Contains(read, marker) {
			return nil
		}
		if err != nil {
			return err
		}
		kept = copy(buffer, read[max(0, len(read)-len(marker)):]) // The marker may span two reads.
	}
}

var floodEvent = fmt.Sprintf(`{"metadata":{"generateName":"flood-"},"involvedObject":{"namespace":%q},"message":%q}`,
	namespace, strings.Repeat("x", floodEventBytes))

func writeEvent(ctx context.Context, client *http.Client, host string) error {
	return sendRequest(ctx, client, http.MethodPost, host+"/api/v1/namespaces/"+namespace+"/events", floodEvent, func(body io.Reader) error {
		_, err := io.Copy(io.Discard, body)
		return err
	})
}

func sendRequest(ctx context.Context, client *http.Client, method, url, body string, read func(io.Reader) error) error {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/vnd.kubernetes.protobuf"}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s", response.Status)
	}
	return read(response.Body)
}
