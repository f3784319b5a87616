package etcdmirror

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

const (
	// operatorUser is the name in the certificates with which the EtcdCluster controller manages members.
	operatorUser = "metapilot-operator"
	peerDir      = "/etc/metapilot/pki/peer"
	socketDir    = "/run/etcd"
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

// newLearner returns the StatefulSet. Its pod has only the agent until that has added the member, and again for the
// promotion. The controller replaces the pod itself, because a rolling update would wait for a crashing etcd.
func (s *state) newLearner(c agentrun.Config, p *plan.Plan) *appsv1.StatefulSet {
	m, pod := s.Mirror, s.newPod(c)
	claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: workloadName(m)}
	pod.Mount(etcdnames.DataVolume, etcdnames.MountPath, false, corev1.VolumeSource{PersistentVolumeClaim: claim})
	pod.SetArgs(agentapi.LearnerOptions{
		Server: pod.Serve(secretName(m), ""), Source: s.mountAccess(pod, sourcePrefix), Target: s.mountAccess(pod, targetPrefix),
		Name: workloadName(m), PeerURL: peerURL(m), DataDir: etcdnames.DataDir, MetricsURL: learnerMetricsURL,
		AdminUser: operatorUser, Promote: p.Workload == plan.Serve,
	}.Args())
	if learner := p.Status.Learner; learner != nil && p.Workload == plan.Run && s.etcdImage != "" {
		s.addEtcd(pod, cmp.Or(learner.InitialCluster, workloadName(m)+"="+peerURL(m)))
	}
	return &appsv1.StatefulSet{ObjectMeta: meta(m, workloadName(m)), Spec: appsv1.StatefulSetSpec{
		Replicas: new(int32(1)), ServiceName: workloadName(m), RevisionHistoryLimit: new(int32(1)),
		UpdateStrategy: appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType},
		Selector:       &metav1.LabelSelector{MatchLabels: labels(m)}, Template: s.template(pod),
	}}
}

// addEtcd adds the learner, with the image and resources of the target's members.
func (s *state) addEtcd(pod *agentrun.Pod, initialCluster string) {
	m, managed := s.Mirror, s.Target.Spec.Managed
	etcd := corev1.Container{
		Name: etcdnames.Container, Image: s.etcdImage, ImagePullPolicy: corev1.PullIfNotPresent, Command: []string{"etcd"},
		Args: etcdArgs(m, initialCluster), SecurityContext: pod.Container().SecurityContext,
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		Ports:                    []corev1.ContainerPort{{Name: "peer", ContainerPort: etcdnames.PeerPort, Protocol: corev1.ProtocolTCP}},
		Resources:                resources(managed.Resources),
		VolumeMounts: []corev1.VolumeMount{
			{Name: etcdnames.DataVolume, MountPath: etcdnames.MountPath}, {Name: "socket", MountPath: socketDir},
		},
	}
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "socket", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}})
	if ref := m.Spec.Learner.PeerSecretRef; ref != nil {
		secret := &corev1.SecretVolumeSource{SecretName: ref.Name, DefaultMode: new(int32(0o440))}
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "peer", VolumeSource: corev1.VolumeSource{Secret: secret}})
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "peer", MountPath: peerDir, ReadOnly: true})
	}
	for _, ref := range managed.ImagePullSecrets {
		pod.ImagePullSecrets = append(pod.ImagePullSecrets, corev1.LocalObjectReference{Name: ref.Name})
	}
	pod.Containers = append(pod.Containers, etcd)
}

func resources(r v1alpha1.Resources) corev1.ResourceRequirements {
	memory := *cmp.Or(r.Requests.Memory, r.Limits.Memory, new(resource.MustParse("256Mi")))
	all := corev1.ResourceRequirements{Limits: corev1.ResourceList{}, Requests: corev1.ResourceList{
		corev1.ResourceCPU: *cmp.Or(r.Requests.CPU, r.Limits.CPU, new(resource.MustParse("100m"))), corev1.ResourceMemory: memory,
	}}
	if r.Limits.CPU != nil {
		all.Limits[corev1.ResourceCPU] = *r.Limits.CPU
	}
	if r.Limits.Memory != nil {
		all.Limits[corev1.ResourceMemory] = *r.Limits.Memory
	}
	return all
}

func etcdArgs(m *v1alpha1.EtcdMirror, initialCluster string) []string {
	scheme, _, _ := strings.Cut(peerURL(m), ":")
	args := []string{
		"--name=" + workloadName(m), "--data-dir=" + etcdnames.DataDir, "--listen-metrics-urls=" + learnerMetricsURL,
		// The source supplies the member list, so the kubelet must not expand anything in it.
		"--initial-cluster=" + strings.ReplaceAll(initialCluster, "$", "$$"), "--initial-cluster-state=existing",
		"--initial-advertise-peer-urls=" + peerURL(m),
		fmt.Sprintf("--listen-peer-urls=%s://0.0.0.0:%d", scheme, etcdnames.PeerPort),
		// etcd needs a client URL. A port would serve reads to anybody who can forward it.
		"--listen-client-urls=unix://" + path.Join(socketDir, "client"),
		fmt.Sprintf("--advertise-client-urls=http://%s:%d", serviceHost(m), etcdnames.ClientPort),
		// A learner that exceeded its own quota would raise an alarm that stops the source's writes.
		"--quota-backend-bytes=-1", "--snapshot-count=10000",
	}
	if m.Spec.Learner.PeerSecretRef == nil {
		return args
	}
	// Between regions, addresses are usually translated, and so do not match the members' certificates.
	skipSAN := "--experimental-peer-skip-client-san-verification=true"
	return append(args, skipSAN, "--peer-client-cert-auth=true", "--peer-trusted-ca-file="+path.Join(peerDir, agentapi.CAFile),
		"--peer-cert-file="+path.Join(peerDir, agentapi.CertFile), "--peer-key-file="+path.Join(peerDir, agentapi.KeyFile))
}

func (s *state) newService() *corev1.Service {
	return &corev1.Service{ObjectMeta: meta(s.Mirror, workloadName(s.Mirror)), Spec: corev1.ServiceSpec{
		Selector: labels(s.Mirror), PublishNotReadyAddresses: true,
		Ports: []corev1.ServicePort{{
			Name: "peer", Port: etcdnames.PeerPort, TargetPort: intstr.FromInt32(etcdnames.PeerPort), Protocol: corev1.ProtocolTCP,
		}},
	}}
}

// newVolume has no labels, so that nothing takes it for a volume of the target.
func (s *state) newVolume() *corev1.PersistentVolumeClaim {
	storage := s.Target.Spec.Managed.Storage
	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: agentrun.OwnedMeta(s.Mirror, kind, workloadName(s.Mirror), nil),
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: storage.Size}},
		},
	}
	if storage.Class != "" {
		claim.Spec.StorageClassName = &storage.Class
	}
	return claim
}
