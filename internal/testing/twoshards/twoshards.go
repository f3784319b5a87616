// Package twoshards runs the managers of a test as two shards, and records what each of them writes.
package twoshards

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/shard"
)

// Label puts a TenantCluster into the second shard, whatever its value.
const Label = "metapilot.io/shard"

// Shard is one of the two shards. A nil *Shard stands for a controller without sharding.
type Shard struct {
	// Intercept, if set, is called before each request. If it returns an error, the request fails.
	Intercept func(*http.Request) error

	config shard.Config
	mu     sync.Mutex
	writes []string
}

// New returns the default shard and the labeled one. tenant is an empty TenantCluster as the manager caches it. There
// is no leader election and shard claims last an hour, so a tenant moves only when it is handed over.
func New(controller string, tenant client.Object, rules []shard.CacheRule) (unlabeled, labeled *Shard) {
	newShard := func(operator selection.Operator) *Shard {
		requirement, err := labels.NewRequirement(Label, operator, nil)
		if err != nil {
			panic(err) // the label is a constant
		}
		return &Shard{config: shard.Config{
			Program: controller, Selector: labels.NewSelector().Add(*requirement), Tenant: tenant, CacheRules: rules,
			Namespace: "default", LeaseDuration: time.Hour,
		}}
	}
	return newShard(selection.DoesNotExist), newShard(selection.Exists)
}

// NewManager is ctrl.NewManager for the shard.
func (s *Shard) NewManager(config *rest.Config, options ctrl.Options) (ctrl.Manager, error) {
	if s == nil {
		return ctrl.NewManager(config, options)
	}
	config = rest.CopyConfig(config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return recorder{next, s} })
	own := shard.New(s.config)
	options.Cache = own.FilterCache(options.Cache)
	options.BaseContext = func() context.Context { return shard.Into(context.Background(), own) }
	m, err := ctrl.NewManager(config, options)
	if err != nil {
		return nil, err
	}
	return m, own.SetupWithManager(m)
}

// Writes counts the shard's write requests whose path contains a text.
func (s *Shard) Writes(text string) (count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, path := range s.writes {
		if strings.Contains(path, text) {
			count++
		}
	}
	return count
}

type recorder struct {
	next  http.RoundTripper
	shard *Shard
}

func (r recorder) RoundTrip(request *http.Request) (*http.Response, error) {
	s := r.shard
	if s.Intercept != nil {
		if err := s.Intercept(request); err != nil {
			return nil, err
		}
	}
	if request.Method != http.MethodGet {
		s.mu.Lock()
		s.writes = append(s.writes, request.URL.Path)
		s.mu.Unlock()
	}
	return r.next.RoundTrip(request)
}
