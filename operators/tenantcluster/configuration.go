package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/tenantfiles"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// fileSourceTTL is how long the source of a file is reused. Sources are not watched: that would cache every Secret.
const fileSourceTTL = 30 * time.Second

// fileSourceKey changes with the spec and with a reconcile request, so that either reads the sources again.
type fileSourceKey struct {
	tenant     types.UID
	generation int64
	request    string
	object     plan.FileObject
}

func (r *Reconciler) scaleHeldDeployments(
	ctx context.Context, _ *v1alpha1.TenantCluster, _ *vault, p plan.Plan,
) (changed bool, problem error) {
	return r.scale(ctx, p.Namespace, p.Configuration.Scale)
}

// scale sets the replicas of Deployments, and leaves their pod templates as they are.
func (r *Reconciler) scale(ctx context.Context, namespace string, deployments map[string]int32) (changed bool, problem error) {
	for name, replicas := range deployments {
		ctrl.LoggerFrom(ctx).Info("Scaling Deployment", "deployment", name, "replicas", replicas)
		d := &appsv1.Deployment{}
		d.Namespace, d.Name = namespace, name
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
		if err := r.Client.Patch(ctx, d, patch, client.FieldOwner(Owner)); client.IgnoreNotFound(err) != nil {
			problem = errors.Join(problem, fmt.Errorf("scaling Deployment %s to %d: %w", name, replicas, err))
		}
	}
	return len(deployments) > 0, problem
}

func (r *Reconciler) observeFileSources(ctx context.Context, obs *plan.Observed) error {
	obs.Configuration.Sources = map[string]plan.FileData{}
	for _, object := range plan.FileObjects(obs.Tenant) {
		data, err := r.fileSource(ctx, obs.Tenant, object)
		if err != nil {
			return fmt.Errorf("reading %s: %w", object, err)
		}
		obs.Configuration.Sources[object.String()] = data
	}
	return nil
}

func (r *Reconciler) observeConfiguration(ctx context.Context, obs *plan.Observed, _ *vault) error {
	if err := r.observeFileSources(ctx, obs); err != nil {
		return err
	}
	state := &obs.Configuration
	var pods corev1.PodList
	var deployments appsv1.DeploymentList
	var sets appsv1.StatefulSetList
	var copies corev1.SecretList
	home := client.InNamespace(plan.Namespace(obs.Tenant))
	for _, list := range []client.ObjectList{&pods, &deployments, &sets} {
		if err := r.Client.List(ctx, list, home, client.UnsafeDisableDeepCopy); err != nil {
			return err
		}
	}
	if err := r.Client.List(ctx, &copies, home, client.HasLabels{plan.FilesLabel}, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range deployments.Items {
		if d := &deployments.Items[i]; d.Name == plan.APIServer {
			state.APIServerArgs = namedContainer(&d.Spec.Template.Spec, plan.APIServer).Args
		}
	}
	state.Pods = configuredPods(pods.Items, obs.Now)
	mounted := mountedCopies(pods.Items, deployments.Items, sets.Items)
	for i := range copies.Items {
		name, component := copies.Items[i].Name, copies.Items[i].Labels[plan.FilesLabel]
		state.Copies = append(state.Copies, plan.FileCopy{Name: name, Component: component, InUse: mounted[name]})
	}
	return nil
}

func namedContainer(pod *corev1.PodSpec, name string) corev1.Container {
	if i := slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
		return pod.Containers[i]
	}
	return corev1.Container{}
}

// configuredPods leaves out pods that have finished, or have outlived their grace period on a lost node.
func configuredPods(pods []corev1.Pod, now time.Time) (all []plan.ConfiguredPod) {
	for i := range pods {
		p, component := &pods[i], pods[i].Labels[v1alpha1.ComponentLabel]
		state := podOf(p, component)
		if component == "" || state.Finished || state.Terminating && now.After(p.DeletionTimestamp.Time) {
			continue
		}
		c := namedContainer(&p.Spec, component)
		pod := plan.ConfiguredPod{Component: component, Ready: state.Ready, Args: c.Args}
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

func (r *Reconciler) fileSource(ctx context.Context, tc *v1alpha1.TenantCluster, object plan.FileObject) (plan.FileData, error) {
	key := fileSourceKey{tc.UID, tc.Generation, tc.Annotations[fluxmeta.ReconcileRequestAnnotation], object}
	if cached, ok := r.pullSecrets().Get(key); ok {
		return cached.(plan.FileData), nil
	}
	data, err := tenantfiles.Read(ctx, prober.Shared(r.Direct), tc.Namespace, object, r.RequireSecretLabel)
	if err == nil && data.Unusable == "" {
		r.pullSecrets().Set(key, data, fileSourceTTL)
	}
	return data, err
}
