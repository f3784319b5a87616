package etcdrestore

import (
	"cmp"
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const kmsCheckRole = "kms-check"

func (s *state) kmsCheckName() string { return kmsCheckRole + "-" + agentrun.Digest(s.Restore.UID)[:8] }

// observeKMSCheck finds the check pod, and the API servers' sidecars from which it is made.
func (r *Reconciler) observeKMSCheck(ctx context.Context, s *state) (err error) {
	tenant := s.servedTenant()
	if tenant == nil || s.Restore.Spec.Backup == nil {
		return nil
	}
	key := client.ObjectKey{Namespace: tenantplan.Namespace(tenant), Name: s.kmsCheckName()}
	if s.kmsCheckPod, err = r.findAgent(ctx, key, kmsCheckRole); err != nil {
		return err
	}
	if s.kmsCheckPod != nil {
		s.KMSCheck.Task = s.taskOf(s.kmsCheckPod)
	}
	if s.Restore.Status.Phase != v1alpha1.RestoreVerifying || s.Prepare.Result == nil || s.Prepare.Result.KMSPlugins == "" {
		return nil
	}
	key.Name = tenantplan.APIServer
	servers, err := agentrun.Find[appsv1.Deployment](ctx, r.Direct, key)
	if servers == nil {
		return err
	}
	s.KMSCheck.Needed = true
	s.newKMSCheck, s.KMSCheck.Undeployed = r.newKMSCheckPod(s, key.Namespace, servers.Spec.Template.Spec)
	return tenanttrust.CheckNamespace(tenant, servers)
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

// newKMSCheckPod runs the plugins that the backup needs as an API server does, and in its namespace: they are the
// author's images, and must not leave the tenant's NetworkPolicies. It returns the name of one that the server lacks.
func (r *Reconciler) newKMSCheckPod(s *state, namespace string, server corev1.PodSpec) (_ *corev1.Pod, undeployed string) {
	pod := agentrun.NewPod(r.Config, s.Restore.Spec.MemoryLimit)
	placeLike(pod, server)
	pod.SetArgs([]string{"check-kms", "--samples=" + s.Prepare.Result.KMSSamples})
	pod.Container().VolumeMounts = []corev1.VolumeMount{{Name: kmsplugin.SocketVolume, MountPath: kmsplugin.SocketDir}}
	var mounts []corev1.VolumeMount
	for name := range strings.FieldsSeq(s.Prepare.Result.KMSPlugins) {
		i := slices.IndexFunc(server.InitContainers, func(c corev1.Container) bool { return c.Name == auxiliary.ExtraSidecar(name).Name })
		if i < 0 {
			return nil, name
		}
		pod.InitContainers = append(pod.InitContainers, server.InitContainers[i])
		mounts = append(mounts, server.InitContainers[i].VolumeMounts...)
	}
	pod.Volumes = slices.DeleteFunc(slices.Clone(server.Volumes), func(v corev1.Volume) bool {
		return !slices.ContainsFunc(mounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name })
	})
	return &corev1.Pod{ObjectMeta: s.meta(namespace, s.kmsCheckName(), kmsCheckRole), Spec: pod.PodSpec}, ""
}
