package etcdmirror

import (
	"cmp"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

const (
	peerDir   = "/etc/metapilot/pki/peer"
	socketDir = "/run/etcd"
)

var learnerMetricsURL = fmt.Sprint("http://127.0.0.1:", etcdnames.MetricsPort)

func serviceHost(m *v1alpha1.EtcdMirror) string { return workloadName(m) + "." + m.Namespace + ".svc" }

func peerURL(m *v1alpha1.EtcdMirror) string {
	scheme := "https"
	if m.Spec.Learner.PeerSecretRef == nil {
		scheme = "http"
	}
	return cmp.Or(m.Spec.Learner.PeerURL, fmt.Sprintf("%s://%s:%d", scheme, serviceHost(m), etcdnames.PeerPort))
}

// newLearner returns the learner's StatefulSet. Its pod has no etcd container until the agent has added the member, or
// during a promotion. The controller replaces the pod itself, since a rolling update would wait for a crashing etcd.
func (s *state) newLearner(c agentrun.Config, p *plan.Plan) *appsv1.StatefulSet {
	m, pod := s.Mirror, s.newPod(c)
	claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: workloadName(m)}
	pod.Mount(etcdnames.DataVolume, etcdnames.MountPath, false, corev1.VolumeSource{PersistentVolumeClaim: claim})
	pod.SetArgs(agentapi.LearnerOptions{
		Server: pod.Serve(secretName(m), ""), Source: s.mountAccess(pod, agentrun.SourcePrefix), Target: s.mountAccess(pod, agentrun.TargetPrefix),
		Name: workloadName(m), PeerURL: peerURL(m), DataDir: etcdnames.DataDir, MetricsURL: learnerMetricsURL,
		AdminUser: member.User, Promote: p.Workload == plan.Serve,
	}.Args())
	if learner := p.Status.Learner; learner != nil && p.Workload == plan.Run && s.etcdImage != "" {
		s.addEtcd(pod, cmp.Or(learner.InitialCluster, workloadName(m)+"="+peerURL(m)))
	}
	set := s.learnerSet().StatefulSet(1, s.template(pod))
	etcdset.KeepScaledResources(set, s.learner, s.targetSpec().Resources)
	return set
}

func (s *state) learnerSet() etcdset.Set {
	set := etcdset.Set{Meta: meta(s.Mirror, workloadName(s.Mirror)), Selector: labels(s.Mirror)}
	if s.learner != nil {
		set.Deployed = &s.learner.Spec
	}
	return set
}

// addEtcd adds the learner, with the image and resources of the target's members.
func (s *state) addEtcd(pod *agentrun.Pod, initialCluster string) {
	flags := etcdflags.Learner{
		Name: workloadName(s.Mirror), Version: s.etcdVersion, InitialCluster: initialCluster, Host: serviceHost(s.Mirror),
		PeerURL: peerURL(s.Mirror), MetricsURL: learnerMetricsURL, SocketDir: socketDir, PeerDir: peerDir,
	}
	etcd := etcdset.Container(s.etcdImage, flags.Args(), s.targetSpec().Resources, "peer")
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "socket", MountPath: socketDir})
	pod.Volumes = append(pod.Volumes, podspec.EmptyDir("socket"))
	if ref := s.Mirror.Spec.Learner.PeerSecretRef; ref != nil {
		pod.Volumes = append(pod.Volumes, podspec.SecretVolume("peer", ref.Name))
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "peer", MountPath: peerDir, ReadOnly: true})
	}
	for _, ref := range s.targetSpec().ImagePullSecrets {
		pod.ImagePullSecrets = append(pod.ImagePullSecrets, corev1.LocalObjectReference{Name: ref.Name})
	}
	pod.Containers = append(pod.Containers, etcd)
}

func (s *state) newService() *corev1.Service {
	service := s.learnerSet().Service(false, "peer")
	service.Spec.PublishNotReadyAddresses = true
	return service
}

// newVolume returns the learner's claim. It has no labels, so that it is never mistaken for a volume of the target.
func (s *state) newVolume() *corev1.PersistentVolumeClaim {
	return new(etcdset.Claim(agentrun.OwnedMeta(s.Mirror, kind, workloadName(s.Mirror), nil), s.targetSpec().Storage))
}
