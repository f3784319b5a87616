package etcdmirror

import (
	"cmp"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

const (
	kind = "EtcdMirror"
	role = "mirror"

	defaultReplicas      = 2
	defaultCheckInterval = time.Hour
)

func secretName(m *v1alpha1.EtcdMirror) string { return m.Name + "-mirror-agent" }

// workloadName names the Deployment, or the learner with its StatefulSet, Service and volume.
func workloadName(m *v1alpha1.EtcdMirror) string {
	if m.Spec.Learner != nil {
		return m.Name + "-learner"
	}
	return m.Name + "-mirror"
}

// restoreName returns the name of the mirror's EtcdRestore, which differs by phase and by the mirror's UID.
func restoreName(m *v1alpha1.EtcdMirror) string {
	return m.Name + "-" + agentrun.Digest(m.UID, m.Status.Phase)[:8]
}

func labels(m *v1alpha1.EtcdMirror) map[string]string {
	return agentrun.Labels(m.Spec.Target.Name, role, m.Name)
}

func meta(m *v1alpha1.EtcdMirror, name string) metav1.ObjectMeta {
	return agentrun.OwnedMeta(m, kind, name, labels(m))
}

func consistencyCheck(m *v1alpha1.EtcdMirror) *v1alpha1.MirrorConsistencyCheck {
	return cmp.Or(m.Spec.ConsistencyCheck, &v1alpha1.MirrorConsistencyCheck{})
}

// targetSpec is empty unless the target is a standalone cluster.
func (s *state) targetSpec() *v1alpha1.ManagedEtcd {
	return cmp.Or(cmp.Or(s.Target, &v1alpha1.EtcdCluster{}).Spec.Managed, &v1alpha1.ManagedEtcd{})
}

func (s *state) newPod(c agentrun.Config) *agentrun.Pod {
	pod := agentrun.NewPod(c, cmp.Or(s.Mirror.Spec.MemoryLimit, new(resource.MustParse("256Mi"))))
	pod.RestartPolicy = corev1.RestartPolicyAlways
	podspec.Place(s.targetSpec().Placement, &pod.PodSpec)
	_, pod.ImagePullSecrets = s.inputs.PullSecrets(meta(s.Mirror, secretName(s.Mirror)), nil)
	return pod
}

// mountAccess mounts a cluster's credentials, and returns the matching flags.
func (s *state) mountAccess(pod *agentrun.Pod, prefix string) agentapi.Etcd {
	return pod.MountCluster(secretName(s.Mirror), s.secretData, prefix, strings.Split(string(s.secretData[prefix+endpointsKey]), ","))
}

func (s *state) template(pod *agentrun.Pod) corev1.PodTemplateSpec {
	hash := agentrun.Digest(pod.PodSpec, restartingData(s.secretData))
	return corev1.PodTemplateSpec{
		Labels: labels(s.Mirror), Annotations: map[string]string{etcdset.HashAnnotation: hash},
		Spec: pod.PodSpec,
	}
}

func (s *state) newDeployment(c agentrun.Config) *appsv1.Deployment {
	m, pod := s.Mirror, s.newPod(c)
	selector, check := &metav1.LabelSelector{MatchLabels: labels(m)}, consistencyCheck(m)
	podspec.Avoid(&pod.PodSpec, labels(m), corev1.LabelHostname)
	pod.SetArgs(agentapi.MirrorOptions{
		Server: pod.Serve(secretName(m), ""), Source: s.mountAccess(pod, agentrun.SourcePrefix), Target: s.mountAccess(pod, agentrun.TargetPrefix),
		// Not the UID, so that an EtcdMirror that is recreated from Git or a backup resumes.
		ID: m.Namespace + "/" + m.Name, Prefixes: m.Spec.Prefixes, Workers: int(m.Spec.Workers), Repair: check.Repair,
		CheckInterval: cmp.Or(check.Interval, &metav1.Duration{Duration: defaultCheckInterval}).Duration,
	}.Args())
	return &appsv1.Deployment{ObjectMeta: meta(m, workloadName(m)), Spec: appsv1.DeploymentSpec{
		Replicas: new(cmp.Or(m.Spec.Replicas, defaultReplicas)), RevisionHistoryLimit: new(int32(1)),
		Selector: selector, Template: s.template(pod),
	}}
}

func (s *state) newRestore(spec *v1alpha1.EtcdRestoreSpec) *v1alpha1.EtcdRestore {
	restore := &v1alpha1.EtcdRestore{ObjectMeta: meta(s.Mirror, restoreName(s.Mirror)), Spec: *spec.DeepCopy()}
	if restore.Spec.Agent != nil {
		restore.Spec.Agent.SecretName = secretName(s.Mirror)
	}
	return restore
}
