package utilization

import (
	"context"
	"time"

	"encoding/json/v2"

	"k8s.io/apimachinery/pkg/api/resource"
	ctrl "sigs.k8s.io/controller-runtime"
)

// nodeReader is implemented by an API that also reports the usage of nodes.
type nodeReader interface {
	readNodes(ctx context.Context) (map[string]nodeUsage, error)
}

// nodeUsage is the CPU that all processes of a node used, in millicores.
type nodeUsage struct {
	at  time.Time
	cpu int64
}

func (s Stream) readNodes(ctx context.Context) (map[string]nodeUsage, error) {
	body, err := s.client.Get().Resource("nodes").Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	var list struct {
		Items []struct {
			Metadata struct {
				Name string `json:"name"`
			} `json:"metadata"`
			Timestamp time.Time `json:"timestamp"`
			Usage     struct {
				CPU resource.Quantity `json:"cpu"`
			} `json:"usage"`
		} `json:"items"`
	}
	if err := json.UnmarshalRead(body, &list); err != nil {
		return nil, err
	}
	nodes := make(map[string]nodeUsage, len(list.Items))
	for i := range list.Items {
		node := &list.Items[i]
		nodes[node.Metadata.Name] = nodeUsage{at: node.Timestamp, cpu: max(node.Usage.CPU.MilliValue(), 1)} // zero means unknown
	}
	return nodes, nil
}

// refreshNodes reads the nodes' CPU usage. If the request fails, the last samples are kept until they expire.
func (s *Source) refreshNodes(ctx context.Context) {
	reader, ok := s.api.(nodeReader)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.period)
	defer cancel()
	nodes, err := reader.readNodes(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Info("Metrics API request for nodes failed; CPU is boosted on usage alone", "error", err.Error())
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes = nodes
}

// nodeCPU returns what a node uses now, or zero if that is unknown. The caller holds the lock.
func (s *Source) nodeCPU(name string, now time.Time) int64 {
	if node := s.nodes[name]; now.Sub(node.at) <= maxSampleAge {
		return node.cpu
	}
	return 0
}
