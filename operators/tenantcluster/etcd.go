package tenantcluster

import (
	"context"
	"slices"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// etcdAccess works without an EtcdCluster, which a tenant may have lost.
func (r *Reconciler) etcdAccess(v *secrets.Vault) (member.Access, error) {
	pair, trust, err := v.ClientCertificate(plan.EtcdClientCA, member.User)
	return member.Access{Credentials: etcdaccess.Credentials{CA: trust, Cert: pair.Cert, Key: pair.Key}, Dialer: r.Dialer}, err
}

// probeMembers probes the main etcd, or that of a view. It returns nothing if no member runs or the CA is unusable,
// which other conditions report.
func probeMembers(ctx context.Context, obs plan.Observed, access member.Access, unusable error) (all []plan.Member) {
	if unusable != nil || !slices.ContainsFunc(obs.Pods, func(p plan.Pod) bool { return p.Component == plan.Etcd && p.Running }) {
		return nil
	}
	names := plan.EtcdNames(obs)
	for i, s := range access.Probe(ctx, names.ClientURLs(max(obs.Tenant.Spec.Etcd.Members, plan.EtcdReplicas(obs)))) {
		m := plan.Member{
			Pod: names.PodName(int32(i)), Healthy: s.Linearized, Leader: s.Leads(), DBSize: s.Size,
			ClusterID: s.ClusterID, Revision: s.Revision,
		}
		for _, alarm := range s.Alarms {
			m.Alarm = alarm.Type
		}
		all = append(all, m)
	}
	return all
}
