package plan

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdpod"
)

// Names names the objects that a standalone cluster has in common with a tenant's.
func Names(ec *v1alpha1.EtcdCluster) etcdnames.Cluster {
	return etcdnames.Cluster{Namespace: ec.Namespace, Name: ec.Name}
}

// ClientService returns the name of the Service for applications.
func ClientService(ec *v1alpha1.EtcdCluster) string { return ec.Name + "-client" }

// ClientSecret returns the name of the Secret for applications.
func ClientSecret(ec *v1alpha1.EtcdCluster) string { return ec.Name + "-client" }

// ClientURL returns the URL of the Service for applications.
func ClientURL(ec *v1alpha1.EtcdCluster) string {
	return fmt.Sprintf("https://%s.%s.svc:%d", ClientService(ec), ec.Namespace, etcdnames.ClientPort)
}

// PullSecretCopy returns the name of the cluster's copy of one of the operator's pull secrets.
func PullSecretCopy(ec *v1alpha1.EtcdCluster, source types.NamespacedName) string {
	return ec.Name + "-etcd-pull-" + digest([]byte(source.String()))
}

// Labels returns the labels of the cluster's objects.
func Labels(ec *v1alpha1.EtcdCluster) map[string]string {
	labels := selector(ec).MatchLabels
	labels["app.kubernetes.io/instance"], labels["app.kubernetes.io/managed-by"] = ec.Name, "metapilot"
	return labels
}

// selector excludes the pods of backups and restores, which have the cluster's label too.
func selector(ec *v1alpha1.EtcdCluster) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{
		v1alpha1.EtcdClusterLabel: ec.Name, "app.kubernetes.io/name": "etcd",
	}}
}

// OwnedMeta returns the metadata of an object that is garbage collected with the EtcdCluster. That is all of them but
// the CAs and volumes.
func OwnedMeta(ec *v1alpha1.EtcdCluster, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: ec.Namespace, Name: name, Labels: Labels(ec),
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: "EtcdCluster", Name: ec.Name, UID: ec.UID,
		}},
	}
}

func servicePort(name string, port int32) corev1.ServicePort {
	return corev1.ServicePort{Name: name, Port: port, TargetPort: intstr.FromString(name), Protocol: corev1.ProtocolTCP}
}

// headlessService publishes members before they are ready, because they find each other through it.
func headlessService(ec *v1alpha1.EtcdCluster) *corev1.Service {
	return &corev1.Service{ObjectMeta: OwnedMeta(ec, ec.Name), Spec: corev1.ServiceSpec{
		ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true, Selector: selector(ec).MatchLabels,
		Ports: []corev1.ServicePort{
			servicePort("client", etcdnames.ClientPort), servicePort("peer", etcdnames.PeerPort),
			servicePort("metrics", etcdnames.MetricsPort),
		},
	}}
}

func clientService(ec *v1alpha1.EtcdCluster) *corev1.Service {
	return &corev1.Service{ObjectMeta: OwnedMeta(ec, ClientService(ec)), Spec: corev1.ServiceSpec{
		Selector: selector(ec).MatchLabels, Ports: []corev1.ServicePort{servicePort("client", etcdnames.ClientPort)},
	}}
}

func bootstrapConfigMap(ec *v1alpha1.EtcdCluster, members int32) *corev1.ConfigMap {
	cm := etcdpod.Cluster(Names(ec)).BootstrapConfigMap(members, nil)
	cm.ObjectMeta = OwnedMeta(ec, cm.Name)
	return cm
}

func statefulSet(o Observed, template corev1.PodTemplateSpec, h etcdpod.History, count int32) *appsv1.StatefulSet {
	ec := o.Cluster
	s := &appsv1.StatefulSet{ObjectMeta: OwnedMeta(ec, ec.Name), Spec: appsv1.StatefulSetSpec{
		Replicas: &count, ServiceName: ec.Name, Selector: selector(ec), Template: template,
		PodManagementPolicy:  appsv1.ParallelPodManagement,
		UpdateStrategy:       appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType},
		VolumeClaimTemplates: []corev1.PersistentVolumeClaim{claimTemplate(ec)},
	}}
	s.Annotations = map[string]string{etcdpod.HistoryAnnotation: h.Annotation()}
	if o.StatefulSet != nil { // They are immutable; the membership controller expands the claims themselves.
		s.Spec.VolumeClaimTemplates = o.StatefulSet.Spec.VolumeClaimTemplates
	}
	return s
}

func claimTemplate(ec *v1alpha1.EtcdCluster) corev1.PersistentVolumeClaim {
	storage := ec.Spec.Managed.Storage
	claim := corev1.PersistentVolumeClaim{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "PersistentVolumeClaim"},
		ObjectMeta: metav1.ObjectMeta{Name: etcdnames.DataVolume, Labels: Labels(ec)},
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

// budget keeps a quorum. It is a count, because a percentage would be computed from the pods that are left.
func budget(ec *v1alpha1.EtcdCluster, count int32) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{ObjectMeta: OwnedMeta(ec, ec.Name), Spec: policyv1.PodDisruptionBudgetSpec{
		MinAvailable: new(intstr.FromInt32(count/2 + 1)), Selector: selector(ec),
	}}
}

func pullSecretRefs(ec *v1alpha1.EtcdCluster, c Config) (refs []corev1.LocalObjectReference) {
	for _, own := range ec.Spec.Managed.ImagePullSecrets {
		refs = append(refs, corev1.LocalObjectReference{Name: own.Name})
	}
	for _, source := range c.PullSecrets {
		refs = append(refs, corev1.LocalObjectReference{Name: PullSecretCopy(ec, source)})
	}
	return refs
}

// pullSecretCopies copies nothing but registry credentials.
func pullSecretCopies(o Observed, c Config) (copies []metav1.Object, invalid problem) {
	for _, key := range c.PullSecrets {
		source := o.PullSecrets[key]
		if source == nil || source.Type != corev1.SecretTypeDockerConfigJson && source.Type != corev1.SecretTypeDockercfg {
			invalid = problem{v1alpha1.PullSecretInvalidReason, fmt.Sprintf("the operator's image pull secret %s is missing "+
				"or has no registry credentials; create it with kubectl create secret docker-registry", key)}
			continue
		}
		copies = append(copies, &corev1.Secret{
			ObjectMeta: OwnedMeta(o.Cluster, PullSecretCopy(o.Cluster, key)), Type: source.Type, Data: source.Data,
		})
	}
	return copies, invalid
}
