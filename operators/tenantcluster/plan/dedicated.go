package plan

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const overridesFlag = "etcd-servers-overrides"

// overrideKey is a resource as --etcd-servers-overrides names it. The Events of events.k8s.io follow the core ones.
func overrideKey(resource v1alpha1.DedicatedResource) string {
	return resource.Group() + "/" + string(resource)
}

// DedicatedEtcdState is what the dedicatedEtcd feature has observed.
type DedicatedEtcdState struct {
	Clusters map[v1alpha1.DedicatedResource]ObservedEtcd

	viewed v1alpha1.DedicatedResource // set by EtcdView
}

// ObservedEtcd is for a dedicated etcd what Observed has for the main one.
type ObservedEtcd struct {
	// Found is true if a StatefulSet, a volume or an EtcdCluster shows that the tenant has had this etcd.
	Found bool

	StatefulSet     StatefulSet
	Hash            string
	Pods            []etcdset.Pod
	Cluster         *v1alpha1.EtcdCluster
	BootstrapExists bool
	Claims          *Claims
	Members         []Member
}

// DedicatedEtcdSteps are the actions of the dedicatedEtcd feature.
type DedicatedEtcdSteps struct {
	Clusters []EtcdSteps
}

// EtcdSteps are for a dedicated etcd what the fields of the same names in Plan are for the main one.
type EtcdSteps struct {
	Resource     v1alpha1.DedicatedResource
	EtcdCluster  *v1alpha1.EtcdCluster
	Bootstrap    *corev1.ConfigMap
	EndBootstrap bool
	Restart      *Restart
}

// countOverrideServers returns the number of members to which an API server's arguments route a resource.
func countOverrideServers(args []string, resource v1alpha1.DedicatedResource) int32 {
	for _, arg := range args {
		overrides, found := strings.CutPrefix(arg, "--"+overridesFlag+"=")
		for override := range strings.SplitSeq(overrides, ",") {
			if servers, matches := strings.CutPrefix(override, overrideKey(resource)+"#"); found && matches {
				return int32(strings.Count(servers, ";") + 1)
			}
		}
	}
	return 0
}

func dedicatedBudgets(o Observed) (wanted, unwanted []metav1.Object) {
	for _, view := range dedicatedViews(o) {
		if pdb := budget(o.Tenant, EtcdNames(view).Name, voters(view)); voters(view) > 1 {
			wanted = append(wanted, pdb)
		} else {
			unwanted = append(unwanted, pdb)
		}
	}
	return wanted, unwanted
}

// dedicatedWorkloads returns the StatefulSets of the dedicated etcds. Those that hold the main etcd hold them, too.
func dedicatedWorkloads(o Observed, c Config, pending *Preflight) (all []metav1.Object, first tenant.Fault) {
	for _, view := range dedicatedViews(o) {
		if !due(view, Etcd) {
			continue
		}
		var pods *corev1.PodTemplateSpec
		if held, _ := heldByFeature(o, c, Etcd); !held && !heldBack(view, Etcd, pending) {
			pods = dedicatedTemplate(o, view, c)
		}
		set, rolledBack := etcdWorkload(view, pods)
		if set != nil {
			all = append(all, withRetry(view, Etcd, set))
		}
		first = cmp.Or(first, named(view, rolledBack))
	}
	return all, first
}

// dedicatedTemplate returns nil if the deployed template is to stay. The main etcd reports an invalid one, and is the
// first to run a new image or new flags. An etcd that is down does not wait for that.
func dedicatedTemplate(o, view Observed, c Config) *corev1.PodTemplateSpec {
	main, _ := checkedTemplate(o, c, Etcd)
	pods, _ := checkedTemplate(view, c, Etcd)
	if main == nil || pods == nil {
		return nil
	}
	good, deployed := o.Etcd.History.Good, view.Etcd.Spec
	unproven := good == nil || StartDigest(good.Spec) != StartDigest(main.Spec)
	if unproven && deployed != nil && readyPods(view, Etcd) > 0 && !startsAlike(deployed.Template.Spec, pods.Spec) {
		return nil
	}
	return pods
}

func startsAlike(a, b corev1.PodSpec) bool {
	return len(a.Containers) > 0 && a.Containers[0].Image == b.Containers[0].Image &&
		slices.Equal(a.Containers[0].Args, b.Containers[0].Args)
}

func planDedicatedEtcds(o Observed, p *Plan) tenant.Fault {
	var lost, other tenant.Fault
	for _, view := range dedicatedViews(o) {
		steps := EtcdSteps{
			Resource: view.DedicatedEtcd.viewed, EtcdCluster: missingEtcdCluster(view), Bootstrap: bootstrap(view),
			// Only an initialized tenant has an identity, in which the end of the bootstrap is recorded first.
			EndBootstrap: view.BootstrapExists && etcdInitialized(view) && initialized(o),
		}
		if p.Preflight == nil {
			steps.Restart = restart(view)
		}
		p.DedicatedEtcd.Clusters = append(p.DedicatedEtcd.Clusters, steps)
		lost = cmp.Or(lost, named(view, dataLoss(view)))
		other = cmp.Or(other, named(view, cmp.Or(etcdClusterFault(view), etcdStartFault(view))))
	}
	return cmp.Or(lost, other, dedicatedSetFault(o.Tenant))
}

// etcdStartFault is startFault without the other components.
func etcdStartFault(view Observed) tenant.Fault {
	view.Pods, view.Deployments = activePods(view, Etcd), nil
	return startFault(view)
}

// named adds which etcd a fault is about.
func named(view Observed, f tenant.Fault) tenant.Fault {
	if f.Reason != "" {
		f.Message = EtcdNames(view).Name + ": " + f.Message
	}
	return f
}
