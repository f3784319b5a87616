package program

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// sharding holds --watch-label-selector and the shard that is built from it.
type sharding struct {
	selectorFlag string
	tenant       client.Object
	rules        []shard.CacheRule
	shard        *shard.Shard
}

// RegisterShard adds --watch-label-selector. A controller that does not cache whole TenantClusters sets metadataOnly.
func (o *Options) RegisterShard(f *pflag.FlagSet, metadataOnly bool, rules []shard.CacheRule) {
	f.StringVar(&o.sharding.selectorFlag, "watch-label-selector", "",
		"Label selector for the TenantClusters of this shard, such as metapilot.io/shard=a. Each selector has a leader of "+
			"its own. The one that matches a tenant without labels also does the work for the whole fleet. "+
			"If empty, there are no shards.")
	o.sharding.rules = rules
	o.sharding.tenant = &v1alpha1.TenantCluster{}
	if metadataOnly {
		o.sharding.tenant = &metav1.PartialObjectMetadata{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: "TenantCluster",
		}
	}
}

// Shard returns this process's shard, or nil without sharding. Call it after Manager.
func (o *Options) Shard() *shard.Shard { return o.sharding.shard }

// shardSelector returns nil if there are no shards.
func (o *Options) shardSelector() (labels.Selector, error) {
	selector, err := labels.Parse(o.sharding.selectorFlag)
	switch {
	case err != nil:
		return nil, fmt.Errorf("invalid --watch-label-selector %q: %w", o.sharding.selectorFlag, err)
	case selector.Empty():
		return nil, nil
	case !o.election.Enable:
		return nil, errors.New("--watch-label-selector requires --enable-leader-election, " +
			"because a shard without a leader loses its tenants")
	}
	return selector, nil
}

// setShard creates the shard and returns the name of the leader election Lease. A controller without a selector that
// finds shard claims becomes a shard that selects every tenant, so that it waits for shards that are still running.
func (o *Options) setShard(name string, config *rest.Config) (leaseName string, _ error) {
	selector, err := o.shardSelector()
	if err == nil && selector == nil && o.sharding.tenant != nil && o.election.Enable {
		var claimed bool
		if claimed, err = shard.HasClaims(config, o.Lease(name).Namespace, name); claimed {
			selector = labels.Everything()
		}
	}
	if selector == nil {
		return name, err
	}
	o.sharding.shard = shard.New(shard.Config{
		Program: name, Selector: selector, Tenant: o.sharding.tenant, CacheRules: o.sharding.rules,
		Namespace: o.Lease(name).Namespace, LeaseDuration: o.election.LeaseDuration,
	})
	return o.Shard().LeaseName(), nil
}
