package etcdgateway

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

func TestAScaleDownKeepsAMemberThatServes(t *testing.T) {
	urls := etcdnames.Cluster{Namespace: "fleet", Name: "db"}.ClientURLs(3)
	for name, c := range map[string]struct{ voters, healthy, want []string }{
		"the first member serves":        {urls, urls, urls[:1]},
		"it is down":                     {urls, urls[1:], urls},
		"it is still a learner":          {urls[2:], urls, urls[2:]},
		"the others are already removed": {urls[:1], nil, urls[:1]},
	} {
		ec := &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{Members: 1}}}
		ec.Namespace, ec.Name, ec.Status.Endpoints = "fleet", "db", c.voters
		for _, url := range urls {
			ec.Status.Members = append(ec.Status.Members, v1alpha1.EtcdMember{Endpoint: url, Healthy: slices.Contains(c.healthy, url)})
		}
		target, err := etcdaccess.Resolve(t.Context(), nil, ec)
		if gateway, agents := endpointsOf(target), target.StableEndpoints(); err != nil || !slices.Equal(gateway, c.want) || !slices.Equal(agents, c.want) {
			t.Errorf("%s: the gateway gets %v and agents get %v (%v), want %v", name, gateway, agents, err, c.want)
		}
	}
}
