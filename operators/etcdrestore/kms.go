package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
	"github.com/metapilot/metapilot/operators/internal/tenantfiles"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	kmsCheckRole = "kms-check"
	// inputAnnotation on a check pod or a preflight pod is a digest of what it tries.
	inputAnnotation = "metapilot.io/input-digest"
)

// kmsCheckMeta returns the metadata of the check pod and of the Secret with its plugins' files. The plugins are images
// that the tenant's author chose, so they run in the tenant's namespace, under its NetworkPolicies.
func (s *state) kmsCheckMeta() metav1.ObjectMeta {
	return s.meta(tenantplan.Namespace(s.servedTenant()), kmsCheckRole+"-"+agentrun.Digest(s.Restore.UID)[:8], kmsCheckRole)
}

// observeKMSCheck finds the check pod, and renders it as the tenant's spec calls for now.
func (r *Reconciler) observeKMSCheck(ctx context.Context, s *state) (err error) {
	if s.Restore.Spec.Backup == nil {
		return nil
	}
	tenant, current := s.servedTenant(), s.Restore.Status.Phase
	s.KMSCheck.Needed = cmp.Or(tenant, s.tenant) != nil && s.Prepare.Result != nil && s.Prepare.Result.KMSPlugins != "" &&
		(current == v1alpha1.RestoreVerifying || current == v1alpha1.RestoreStopping)
	if tenant == nil {
		return nil
	}
	meta := s.kmsCheckMeta()
	s.kmsCheckPod, s.KMSCheck.Task, err = r.findTask(ctx, s, client.ObjectKey{Namespace: meta.Namespace, Name: meta.Name}, kmsCheckRole)
	if err != nil || !s.KMSCheck.Needed {
		return err
	}
	return r.renderKMSCheck(ctx, s, tenant)
}

// prepareServes reports whether the prepare pod keeps running with its result. A dry run needs that only for the KMS
// samples, which do not fit in a termination message. Once its TLS Secret exists, the tenant's spec no longer matters.
func (s *state) prepareServes() bool {
	tenant := s.servedTenant()
	return !s.Restore.Spec.DryRun || s.tls != nil || tenant != nil && len(auxiliary.PossiblePlugins(tenant)) > 0
}

// servedTenant is the tenant whose objects the cluster holds, also after a migration; nil if there is none.
func (s *state) servedTenant() *v1alpha1.TenantCluster {
	if s.target == nil {
		return nil
	}
	return cmp.Or(s.target.Tenant, s.target.Serves)
}

// renderKMSCheck takes the plugins from the spec and their files from the sources. A restore rolls both out, so what is
// deployed may be older, as it is during a hibernation.
func (r *Reconciler) renderKMSCheck(ctx context.Context, s *state, tenant *v1alpha1.TenantCluster) error {
	var limits restorefit.Limits
	limits.ReadTenant(tenant)
	names := s.Prepare.Result.KMSPlugins
	s.KMSCheck.Invalid = limits.Check(restorefit.Data{KMSPlugins: names})
	if s.KMSCheck.Invalid.Reason != "" {
		return nil
	}
	var namespace corev1.Namespace
	err := r.Direct.Get(ctx, client.ObjectKey{Name: tenantplan.Namespace(tenant)}, &namespace)
	if err = cmp.Or(err, tenanttrust.CheckNamespace(tenant, &namespace)); err != nil {
		return err
	}
	sources, err := r.readFiles(ctx, tenant)
	if err != nil {
		return err
	}
	plugins := tenantplan.RenderKMSPlugins(tenant, r.Config.PullSecrets, sources, strings.Fields(names))
	s.KMSCheck.Invalid = agentpod.Problem{Reason: plugins.Reason, Message: plugins.Message}
	s.newKMSCheck, s.newKMSFiles = r.newKMSCheckObjects(s, plugins)
	s.KMSCheck.Stale = s.kmsCheckPod != nil && s.kmsCheckPod.Annotations[inputAnnotation] != s.newKMSCheck.Annotations[inputAnnotation]
	return nil
}

// readFiles reads the ConfigMaps and Secrets from which a tenant's components get files.
func (r *Reconciler) readFiles(ctx context.Context, tenant *v1alpha1.TenantCluster) (sources map[string]tenantplan.FileData, err error) {
	sources = map[string]tenantplan.FileData{}
	for _, object := range tenantplan.FileObjects(tenant) {
		if sources[object.String()], err = tenantfiles.Read(ctx, r.Direct, tenant.Namespace, object, r.RequireSecretLabel); err != nil {
			return nil, fmt.Errorf("reading %s: %w", object, err)
		}
	}
	return sources, nil
}

// newKMSCheckObjects gives the pod a Secret of its own: the controller of a hibernated tenant does not copy changed files.
func (r *Reconciler) newKMSCheckObjects(s *state, plugins tenantplan.KMSPlugins) (*corev1.Pod, *corev1.Secret) {
	pod := agentrun.NewPod(r.Config, s.Restore.Spec.MemoryLimit)
	podspec.Place(s.servedTenant().Spec.Placement, &pod.PodSpec)
	pod.InitContainers, pod.Volumes, pod.ImagePullSecrets = plugins.Pod.InitContainers, plugins.Pod.Volumes, plugins.Pod.ImagePullSecrets
	pod.Container().VolumeMounts = []corev1.VolumeMount{{Name: kmsplugin.SocketVolume, MountPath: kmsplugin.SocketDir}}
	pod.SetArgs([]string{"check-kms", "--socket-dir=" + kmsplugin.SocketDir, "--samples=" + s.Prepare.Result.KMSSamples})
	files := &corev1.Secret{ObjectMeta: s.kmsCheckMeta(), Data: map[string][]byte{}}
	for _, volume := range pod.Volumes {
		if volume.Secret == nil {
			continue
		}
		data := plugins.Files[volume.Secret.SecretName]
		volume.Secret.SecretName = files.Name
		for _, file := range slices.Sorted(maps.Keys(data)) {
			key := volume.Name + "." + file
			files.Data[key], volume.Secret.Items = data[file], append(volume.Secret.Items, corev1.KeyToPath{Key: key, Path: file})
		}
	}
	meta := s.kmsCheckMeta()
	meta.Annotations[inputAnnotation] = agentrun.Digest(pod.PodSpec, files.Data)
	return &corev1.Pod{ObjectMeta: meta, Spec: pod.PodSpec}, files
}

func (r *Reconciler) createKMSCheck(ctx context.Context, s *state) error {
	if err := r.put(ctx, s.newKMSFiles); err != nil {
		return err
	}
	return r.create(ctx, s.newKMSCheck)
}

// recordKMSPlugins lets the tenant controller keep the plugins that the seeded data needs, until it is rewritten.
func (r *Reconciler) recordKMSPlugins(ctx context.Context, s *state) error {
	return r.patch(ctx, s.Cluster, func() {
		metav1.SetMetaDataAnnotation(&s.Cluster.ObjectMeta, kmsplugin.RestoredAnnotation, s.Seed.Result.ClusterID+" "+s.Seed.Result.KMSPlugins)
	})
}
