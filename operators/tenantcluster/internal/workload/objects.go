// Package workload summarizes a tenant's pods, Deployments and Services for the plan.
package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Objects are the workloads of one tenant's namespace. They are shared with the cache, and must not be modified.
type Objects struct {
	Pods         []corev1.Pod
	deployments  appsv1.DeploymentList
	statefulSets appsv1.StatefulSetList
	services     corev1.ServiceList
	policies     networkingv1.NetworkPolicyList
}

// Read lists a namespace's Objects from the cache.
func Read(ctx context.Context, c metacluster.Client, namespace string) (o Objects, err error) {
	var pods corev1.PodList
	err = c.ListShared(ctx, namespace, &pods, &o.deployments, &o.statefulSets, &o.services, &o.policies)
	o.Pods = pods.Items
	return o, err
}

// named returns an empty object if there is none of that name.
func named[T any, P interface {
	*T
	GetName() string
}](all []T, name string) *T {
	for i := range all {
		if P(&all[i]).GetName() == name {
			return &all[i]
		}
	}
	return new(T)
}

// Service is empty if there is none of that name.
func (o *Objects) Service(name string) *corev1.Service { return named(o.services.Items, name) }

// Template is the pod template of a Deployment; empty if there is none of that name.
func (o *Objects) Template(name string) *corev1.PodTemplateSpec {
	return &named(o.deployments.Items, name).Spec.Template
}

// NetworkPolicies returns the names of the NetworkPolicies.
func (o *Objects) NetworkPolicies() (names []string) {
	for i := range o.policies.Items {
		names = append(names, o.policies.Items[i].Name)
	}
	return names
}

// Images returns the images of the given workloads and of their sidecars, by component. etcd may be nil.
func (o *Objects) Images(etcd *appsv1.StatefulSetSpec, deployments map[string]plan.Deployment) map[string]string {
	images := map[string]string{}
	add := func(component string, spec *corev1.PodSpec) {
		if len(spec.Containers) > 0 {
			images[component] = spec.Containers[0].Image
		}
		for _, sidecar := range spec.InitContainers {
			images[sidecar.Name] = sidecar.Image
		}
	}
	if etcd != nil {
		add(plan.Etcd, &etcd.Template.Spec)
	}
	for component := range deployments {
		add(component, &o.Template(component).Spec)
	}
	return images
}

// Deployments summarizes the Deployments of the control plane and of extra components, by name.
func (o *Objects) Deployments() map[string]plan.Deployment {
	all := map[string]plan.Deployment{}
	for _, d := range o.deployments.Items {
		if slices.Contains(plan.Components, d.Name) || auxiliary.IsExtra(d.Labels[v1alpha1.ComponentLabel]) {
			all[d.Name] = ReadDeployment(d)
		}
	}
	return all
}

// ReadDeployment summarizes a Deployment.
func ReadDeployment(d appsv1.Deployment) plan.Deployment {
	return plan.Deployment{
		Version: d.Spec.Template.Annotations[plan.VersionAnnotation], Replicas: *d.Spec.Replicas,
		Updated: d.Status.UpdatedReplicas, Ready: d.Status.ReadyReplicas, Total: d.Status.Replicas,
		Current: d.Status.ObservedGeneration >= d.Generation,
		Hash:    d.Spec.Template.Annotations[plan.HashAnnotation], CreateFailure: deploymentCreateFailure(d),
		EtcdServers: plan.CountEtcdServers(d.Spec.Template.Spec), GatewayImage: plan.GatewayImage(d.Spec.Template.Spec),
	}
}

func deploymentCreateFailure(d appsv1.Deployment) plan.CreateFailure {
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue && c.Reason == "FailedCreate" {
			return plan.CreateFailure{Message: agentpod.Truncate(c.Message), Since: c.LastTransitionTime.Time}
		}
	}
	return plan.CreateFailure{}
}

// AddLastReady sets LastReady for each Deployment whose ready pods all have an older template.
func (o *Objects) AddLastReady(ctx context.Context, apiReader client.Reader, deployments map[string]plan.Deployment, pods []plan.Pod) error {
	for component, d := range deployments {
		ready := slices.DeleteFunc(slices.Clone(pods), func(p plan.Pod) bool {
			return p.Component != component || !p.Ready || p.Terminating
		})
		if d.Replicas == 0 || len(ready) == 0 || slices.ContainsFunc(ready, func(p plan.Pod) bool { return p.Hash == d.Hash }) {
			continue
		}
		var err error
		d.LastReady, err = templateOf(ctx, apiReader, named(o.Pods, ready[0].Name))
		if err != nil {
			return fmt.Errorf("reading the ReplicaSet of pod %s: %w", ready[0].Name, err)
		}
		deployments[component] = d
	}
	return nil
}

// templateOf returns nil if the pod has no ReplicaSet.
func templateOf(ctx context.Context, apiReader client.Reader, pod *corev1.Pod) (*corev1.PodTemplateSpec, error) {
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return nil, nil
	}
	var set appsv1.ReplicaSet
	if err := apiReader.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: owner.Name}, &set); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	delete(set.Spec.Template.Labels, appsv1.DefaultDeploymentUniqueLabelKey)
	return &set.Spec.Template, nil
}

// APIServers returns the API server pods by name, so that the status does not depend on the order of the cache.
func (o *Objects) APIServers() (servers []*corev1.Pod) {
	for i := range o.Pods {
		if p := &o.Pods[i]; p.Labels[v1alpha1.ComponentLabel] == plan.APIServer {
			servers = append(servers, p)
		}
	}
	slices.SortFunc(servers, func(a, b *corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	return servers
}

// ActiveAPIServers returns the API server pods that are neither terminating nor finished.
func (o *Objects) ActiveAPIServers() []*corev1.Pod {
	return slices.DeleteFunc(o.APIServers(), func(p *corev1.Pod) bool {
		return !p.DeletionTimestamp.IsZero() || nodefit.IsFinished(p)
	})
}

// Extra describes the extra components. credentials has the kinds of the tenant's credentials, by name.
func (o *Objects) Extra(credentials map[string]string) plan.ExtraState {
	var names []string
	for i := range o.deployments.Items {
		if d := &o.deployments.Items[i]; auxiliary.IsExtra(d.Labels[v1alpha1.ComponentLabel]) {
			names = append(names, d.Name)
		}
	}
	for i := range o.services.Items {
		names = append(names, o.services.Items[i].Labels[v1alpha1.ComponentLabel])
	}
	for name, kind := range credentials {
		if kind == string(plan.Leaf) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return plan.ExtraState{
		Existing: slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !auxiliary.IsExtra(name) }),
		Mounted:  mountedCopies(o.Pods, o.deployments.Items, nil), Sidecars: extraSidecars(o.ActiveAPIServers()),
	}
}

func extraSidecars(servers []*corev1.Pod) (all []plan.Pod) {
	for _, p := range servers {
		for _, status := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			if !auxiliary.IsExtra(status.Name) {
				continue
			}
			sidecar := plan.Pod{
				Name: p.Name, Component: status.Name, Since: ReadPod(p, plan.APIServer).Since,
				Ready: status.Ready, Running: status.State.Running != nil,
			}
			detail := readContainer(&sidecar, &status)
			sidecar.Why = whyNotReady(sidecar, agentpod.Truncate(detail))
			all = append(all, sidecar)
		}
	}
	return all
}

// Configuration describes the flags and files in use. copies has the components of the files' Secrets, by name.
func (o *Objects) Configuration(copies map[string]string, now time.Time) plan.ConfigurationState {
	state := plan.ConfigurationState{
		APIServerArgs: Container(&o.Template(plan.APIServer).Spec, plan.APIServer).Args, Pods: configuredPods(o.Pods, now),
	}
	mounted := mountedCopies(o.Pods, o.deployments.Items, o.statefulSets.Items)
	for name, component := range copies {
		state.Copies = append(state.Copies, plan.FileCopy{Name: name, Component: component, InUse: mounted[name]})
	}
	return state
}

// configuredPods leaves out pods that have finished, or have outlived their grace period on a lost node.
func configuredPods(pods []corev1.Pod, now time.Time) (all []plan.ConfiguredPod) {
	for i := range pods {
		p, component := &pods[i], pods[i].Labels[v1alpha1.ComponentLabel]
		if component == "" || nodefit.IsFinished(p) || !p.DeletionTimestamp.IsZero() && now.After(p.DeletionTimestamp.Time) {
			continue
		}
		c := Container(&p.Spec, component)
		pod := plan.ConfiguredPod{Component: component, Ready: nodefit.IsPodReady(p), Args: c.Args}
		for _, mount := range c.VolumeMounts {
			if mount.Name == plan.FilesVolume {
				pod.Files = append(pod.Files, mount.MountPath)
			}
		}
		all = append(all, pod)
	}
	return all
}

// mountedCopies returns the names of the Secrets that pods and templates mount.
func mountedCopies(pods []corev1.Pod, deployments []appsv1.Deployment, sets []appsv1.StatefulSet) map[string]bool {
	var volumes []corev1.Volume
	for i := range pods {
		volumes = append(volumes, pods[i].Spec.Volumes...)
	}
	for i := range deployments {
		volumes = append(volumes, deployments[i].Spec.Template.Spec.Volumes...)
	}
	for i := range sets {
		volumes = append(volumes, sets[i].Spec.Template.Spec.Volumes...)
		if good := etcdset.ReadHistory(sets[i].Annotations).Good; good != nil {
			volumes = append(volumes, good.Spec.Volumes...)
		}
	}
	names := map[string]bool{}
	for i := range volumes {
		if secret := volumes[i].Secret; secret != nil {
			names[secret.SecretName] = true
		}
	}
	return names
}

// UnusedPullSecrets returns those of the names that no pod refers to.
func (o *Objects) UnusedPullSecrets(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		ref := corev1.LocalObjectReference{Name: name}
		return slices.ContainsFunc(o.Pods, func(p corev1.Pod) bool { return slices.Contains(p.Spec.ImagePullSecrets, ref) })
	})
}

// RotationPods are the pods that may still run, with the Secrets that they mount.
func (o *Objects) RotationPods() (all []plan.RotationPod) {
	for i := range o.Pods {
		p := &o.Pods[i]
		component := p.Labels[v1alpha1.ComponentLabel]
		if nodefit.IsFinished(p) {
			continue
		}
		pod := plan.RotationPod{Name: p.Name, Component: component, Annotations: p.Annotations, Ready: nodefit.IsPodReady(p)}
		for _, volume := range p.Spec.Volumes {
			if volume.Secret != nil {
				pod.Secrets = append(pod.Secrets, volume.Secret.SecretName)
			}
		}
		all = append(all, pod)
	}
	return all
}

// Workers describes the Services that workers use. The tunnel's use matters only if it is no longer wanted.
func (o *Objects) Workers(wantsTunnel bool) plan.WorkersState {
	state := plan.WorkersState{API: plan.ReadService(o.Service(plan.APIServer)), Tunnel: plan.ReadService(o.Service(plan.TunnelService))}
	if state.Tunnel.Exists && !wantsTunnel {
		state.TunnelInUse = plan.HasTunnelSidecar(&o.Template(plan.APIServer).Spec) ||
			slices.ContainsFunc(o.Pods, func(p corev1.Pod) bool { return plan.HasTunnelSidecar(&p.Spec) })
	}
	return state
}
