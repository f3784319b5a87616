package plan

import (
	"cmp"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const invalidExtraComponentReason = "InvalidExtraComponent"

// ExtraState is what was observed of extra components, besides their Deployments and pods.
type ExtraState struct {
	// Existing are the components that have a Deployment, a Service or a certificate.
	Existing []string
	// Mounted are the Secrets that a pod or a pod template refers to.
	Mounted map[string]bool
	// Sidecars has an entry for each extra container of each API server that is not terminating.
	Sidecars []Pod
	// KMSFailure is an API server that is not ready because of a plugin. Its Why is the server's own report.
	KMSFailure *Pod
}

// extraWorkloads are the extra components that have a Deployment of their own.
func extraWorkloads(t *v1alpha1.TenantCluster) (names []string) {
	for _, spec := range t.Spec.ExtraComponents {
		if !spec.Sidecar {
			names = append(names, auxiliary.Extra(spec).Name)
		}
	}
	return names
}

func extraSidecars(t *v1alpha1.TenantCluster) (all []v1alpha1.ExtraComponent) {
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Sidecar {
			all = append(all, spec)
		}
	}
	return all
}

func extraCertificates(t *v1alpha1.TenantCluster) (all []Request) {
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Kubeconfig {
			user := credential.ExtraUserPrefix + spec.Name
			all = append(all, credential.Client(t, auxiliary.Extra(spec).Name, CA, user, credential.ExtraGroup))
		}
	}
	return all
}

func extraFiles(o Observed, spec v1alpha1.ExtraComponent) config.Component {
	return config.Component{Tenant: o.Tenant, Name: auxiliary.Extra(spec).Name, State: o.Configuration}
}

// extraFault is why a component must not get the template of the spec.
func extraFault(o Observed, spec v1alpha1.ExtraComponent) tenant.Fault {
	if limit := spec.MemoryLimit; limit != nil && limit.Value() < auxiliary.MinExtraMemory {
		return tenant.Stall(invalidExtraComponentReason,
			fmt.Sprintf("spec.extraComponents[%s].memoryLimit is %s; raise it to at least 32Mi", spec.Name, limit))
	}
	return config.FilesFault(extraFiles(o, spec))
}

// sidecarsFault is why the API servers must not get the sidecars of the spec.
func sidecarsFault(o Observed) (first tenant.Fault) {
	taken := []int32{tenant.APIPort, apiGatewayPort, expose.TunnelPort, expose.TunnelAdminPort, expose.TunnelHealthPort}
	for _, spec := range extraSidecars(o.Tenant) {
		if i := slices.IndexFunc(spec.Ports, func(port int32) bool { return slices.Contains(taken, port) }); i >= 0 {
			return tenant.Stall(invalidExtraComponentReason, fmt.Sprintf("spec.extraComponents[%s].ports: %d belongs to "+
				"another container of the API servers' pods; choose another port", spec.Name, spec.Ports[i]))
		}
		taken, first = append(taken, spec.Ports...), cmp.Or(first, extraFault(o, spec))
	}
	return cmp.Or(missingPluginFault(o), first)
}

// firstExtraFault also finds an egress rule that applies to nothing.
func firstExtraFault(o Observed) (first tenant.Fault) {
	names := []string{""}
	for _, spec := range o.Tenant.Spec.ExtraComponents {
		names, first = append(names, spec.Name), cmp.Or(first, extraFault(o, spec))
	}
	for i, rule := range cmp.Or(o.Tenant.Spec.NetworkPolicy, &v1alpha1.TenantNetworkPolicy{}).Egress {
		if !slices.Contains(names, rule.Component) {
			return tenant.Stall(v1alpha1.InvalidNetworkPolicyReason, fmt.Sprintf("spec.networkPolicy.egress[%d].component: "+
				"spec.extraComponents has no %q; correct the name, or remove the rule", i, rule.Component))
		}
	}
	return first
}

// planExtraWorkloads starts the Deployments once an API server is ready. One whose template is held is only scaled.
func planExtraWorkloads(o Observed, c Config, p *Plan) {
	for _, spec := range o.Tenant.Spec.ExtraComponents {
		name := auxiliary.Extra(spec).Name
		switch {
		case spec.Sidecar, shouldSleep(o), o.Deployments[name].Replicas == 0 && !canStart(o, name):
		case extraIsHeld(o, spec):
			p.Hibernation.scale(o, name, tenant.Replicas(o.Tenant, name))
		default:
			p.Objects = append(p.Objects, withRetry(o, name, deployment(o.Tenant, extraTemplate(o, c, spec), name)))
		}
	}
}

func extraIsHeld(o Observed, spec v1alpha1.ExtraComponent) bool {
	t, keys := o.Tenant, credentialsOf(o)
	invalid := cmp.Or(extraFault(o, spec), placementFault(t), metadata.Check(t), netpol.Check(t.Spec.NetworkPolicy))
	return invalid != tenant.Fault{} || netpol.AwaitsPolicies(policiesOf(o)) || !credential.Trusted(keys, []string{CA}) ||
		rotation.AwaitsKeys(keys, auxiliary.Extra(spec).Name, true)
}

// extraObjects returns the Services, kubeconfigs and disruption budgets, and all that is left of removed components.
func extraObjects(o Observed) (wanted, unwanted []metav1.Object) {
	t := o.Tenant
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Kubeconfig {
			wanted = append(wanted, extraKubeconfig(t, spec))
		}
		if len(spec.Ports) > 0 {
			wanted = append(wanted, extraService(t, spec))
		}
		if spec.Replicas > 1 {
			wanted = append(wanted, budget(t, auxiliary.Extra(spec).Name, spec.Replicas))
		}
	}
	for _, name := range o.Extra.Existing {
		unwanted = append(unwanted, obsoleteExtraObjects(o, name)...)
	}
	return wanted, unwanted
}

// obsoleteExtraObjects lists the objects by which ExtraState.Existing finds a component after those that it does not.
func obsoleteExtraObjects(o Observed, name string) (all []metav1.Object) {
	t := o.Tenant
	spec, inSpec := tenant.ExtraComponent(t, name)
	if spec.Replicas <= 1 {
		all = append(all, budget(t, name, 1))
	}
	if !spec.Kubeconfig && !o.Extra.Mounted[name] {
		all = append(all, kubeconfig(t, name, name),
			&corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(t, name, name)})
	}
	if len(spec.Ports) == 0 {
		all = append(all, &corev1.Service{TypeMeta: tenant.TypeMeta("v1", "Service"), ObjectMeta: tenant.Meta(t, name, name)})
	}
	if !inSpec {
		all = append(all, &appsv1.Deployment{TypeMeta: tenant.TypeMeta("apps/v1", "Deployment"), ObjectMeta: tenant.Meta(t, name, name)})
	}
	return all
}

// extraKubeconfig sends a sidecar to its own API server: the Service has no endpoint until that pod is ready.
func extraKubeconfig(t *v1alpha1.TenantCluster, spec v1alpha1.ExtraComponent) *corev1.ConfigMap {
	name := auxiliary.Extra(spec).Name
	if spec.Sidecar {
		return kubeconfigFor(t, name, name, fmt.Sprintf("https://127.0.0.1:%d", tenant.APIPort))
	}
	return kubeconfig(t, name, name)
}

func extraService(t *v1alpha1.TenantCluster, spec v1alpha1.ExtraComponent) *corev1.Service {
	component := auxiliary.Extra(spec)
	service := &corev1.Service{
		TypeMeta: tenant.TypeMeta("v1", "Service"), ObjectMeta: tenant.Meta(t, component.Name, component.Name),
		Spec: corev1.ServiceSpec{Selector: tenant.Selector(component.Deployment)},
	}
	for _, port := range spec.Ports {
		service.Spec.Ports = append(service.Spec.Ports, corev1.ServicePort{
			Name: fmt.Sprint("tcp-", port), Port: port, TargetPort: intstr.FromInt32(port), Protocol: corev1.ProtocolTCP,
		})
	}
	return service
}
