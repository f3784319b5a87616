package plan

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// feature is an optional part of a tenant. Every hook may be nil, and must change nothing for a tenant that does not
// use the feature: otherwise upgrading Metapilot would restart that tenant.
type feature struct {
	// adjust changes the inputs of the whole decision. It must copy the tenant before it changes it.
	adjust func(o Observed, c Config) Observed
	// credentials are further certificates. Requests calls it with nothing but the tenant observed.
	credentials func(o Observed) []Request
	// flags edits the flags that Metapilot sets, before the user's are merged in.
	flags func(o Observed, component string, f flags)
	// pod edits a pod template before it is hashed. The component's own container is the first, and stays so.
	pod func(o Observed, c Config, component string, r revision, t *corev1.PodTemplateSpec) error
	// hold keeps a component's pod template as it is, or its workload from being created. A fault stalls the tenant.
	hold func(o Observed, c Config, component string) (bool, fault)
	// objects are applied before the workloads, or deleted.
	objects func(o Observed, c Config) (wanted, unwanted []metav1.Object)
	// finish edits the rendered plan, before its status is computed. A fault stalls the tenant.
	finish func(o Observed, c Config, p *Plan) fault
	// status fills in the feature's fields, and adds to or edits the desired conditions.
	status func(o Observed, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition
	// recheck shortens the time until the next reconcile; it returns 0 to leave it.
	recheck func(o Observed, p Plan) time.Duration
}

// features are listed in the order in which their hooks run.
func features() []feature {
	return []feature{
		dedicatedEtcdFeature(), splitFeature(), configurationFeature(), rotationFeature(), workersFeature(), etcdGatewayFeature(),
		apiGatewayFeature(), networkPolicyFeature(), upgradeFeature(), hibernationFeature(),
		findingsFeature(), quotaFeature(), startQueueFeature(),
	}
}

func adjustForFeatures(o Observed, c Config) Observed {
	for _, f := range features() {
		if f.adjust != nil {
			o = f.adjust(o, c)
		}
	}
	return o
}

func featureCredentials(o Observed) (all []Request) {
	for _, f := range features() {
		if f.credentials != nil {
			all = append(all, f.credentials(o)...)
		}
	}
	return all
}

func withFeatureFlags(o Observed, component string, all flags) flags {
	for _, f := range features() {
		if f.flags != nil {
			f.flags(o, component, all)
		}
	}
	return all
}

func addFeaturesToPod(o Observed, c Config, component string, r revision, t *corev1.PodTemplateSpec) error {
	for _, f := range features() {
		if f.pod == nil {
			continue
		}
		if err := f.pod(o, c, component, r, t); err != nil {
			return err
		}
	}
	return nil
}

func heldByFeature(o Observed, c Config, component string) (held bool, first fault) {
	for _, f := range features() {
		if f.hold != nil {
			holds, wrong := f.hold(o, c, component)
			held, first = held || holds, cmp.Or(first, wrong)
		}
	}
	return held, first
}

func featureObjects(o Observed, c Config) (wanted, unwanted []metav1.Object) {
	for _, f := range features() {
		if f.objects != nil {
			add, remove := f.objects(o, c)
			wanted, unwanted = append(wanted, add...), append(unwanted, remove...)
		}
	}
	return wanted, unwanted
}

func finishFeatures(o Observed, c Config, p *Plan) (first fault) {
	for _, f := range features() {
		if f.finish != nil {
			first = cmp.Or(first, f.finish(o, c, p))
		}
	}
	return first
}

func featureStatus(o Observed, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	for _, f := range features() {
		if f.status != nil {
			desired = f.status(o, p, s, desired)
		}
	}
	return desired
}

func featureRecheck(o Observed, p Plan, wait time.Duration) time.Duration {
	for _, f := range features() {
		if f.recheck != nil {
			wait = min(wait, cmp.Or(f.recheck(o, p), wait))
		}
	}
	return wait
}
