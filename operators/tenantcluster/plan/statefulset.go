package plan

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// forbidEmptyStart makes a member without data start only while the bootstrap or the join ConfigMap permits it.
func forbidEmptyStart(t *v1alpha1.TenantCluster, pods *corev1.PodTemplateSpec) {
	i := slices.IndexFunc(pods.Spec.Containers, func(c corev1.Container) bool { return IsEtcd(c.Name) })
	if i < 0 {
		return
	}
	c := &pods.Spec.Containers[i]
	c.Args = slices.DeleteFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, "--initial-cluster-state=") })
	for j, arg := range c.Args {
		if strings.HasPrefix(arg, "--initial-cluster=") {
			c.Args[j] = "--initial-cluster=$(" + etcdset.InitialClusterKey + ")"
		}
	}
	c.EnvFrom = etcdset.Cluster(etcdnames.ForTenantComponent(Namespace(t), c.Name)).EnvFrom()
	c.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError // The log shows that data is missing.
}

// bootstrap returns the ConfigMap that lets a new tenant's members form a cluster; nil if it is not to be written.
func bootstrap(o Observed) *corev1.ConfigMap {
	if etcdInitialized(o) || o.BootstrapExists && o.Etcd.Spec != nil {
		return nil
	}
	names := EtcdNames(o)
	configMap := etcdset.Cluster(names).BootstrapConfigMap(EtcdReplicas(o), tenant.ComponentLabels(o.Tenant, names.Name))
	configMap.Annotations = KeepAnnotations()
	return configMap
}

// etcdWorkload returns etcd's StatefulSet with the desired template or, if that has failed to start, with the last good
// one. Without a desired template the deployed one stays; without either there is no StatefulSet.
func etcdWorkload(o Observed, desired *corev1.PodTemplateSpec) (metav1.Object, tenant.Fault) {
	t, deployed, name := o.Tenant, o.Etcd.Spec, EtcdNames(o).Name
	if desired == nil {
		if deployed == nil {
			return nil, tenant.Fault{}
		}
		desired = deployed.Template.DeepCopy()
		forbidEmptyStart(t, desired)
	}
	objects := etcdSet(t, name)
	objects.Deployed = deployed
	claim := metav1.ObjectMeta{Name: etcdnames.DataVolume, Labels: tenant.ComponentLabels(t, name), Annotations: KeepAnnotations()}
	set, history := objects.Roll(etcdset.Rollout{
		Desired: *desired, History: o.Etcd.History, Pods: o.EtcdPods, Replicas: EtcdReplicas(o),
		RetryToken: t.Annotations[tenant.RequestedAtAnnotation], Now: o.Now,
	}, etcdset.Claim(claim, t.Spec.Etcd.Storage))
	if shouldStopEtcd(o) && mayStop(o) {
		*set.Spec.Replicas = 0
	}
	if history.Rejected == nil {
		return set, tenant.Fault{}
	}
	return set, tenant.Stall(v1alpha1.EtcdRolledBackReason, "etcd was rolled back to its previous image and flags, because a "+
		"member did not start with the new ones: "+history.Rejected.Message+"; correct spec.etcd, or set the "+
		"annotation "+tenant.RequestedAtAnnotation+" to a new value to retry")
}
