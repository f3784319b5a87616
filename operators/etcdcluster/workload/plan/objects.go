package plan

import (
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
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
	sum := sha256.Sum256([]byte(source.String()))
	return fmt.Sprintf("%s-etcd-pull-%x", ec.Name, sum[:8])
}

// Labels returns the labels of the cluster's objects.
func Labels(ec *v1alpha1.EtcdCluster) map[string]string {
	labels := selector(ec)
	labels["app.kubernetes.io/instance"], labels["app.kubernetes.io/managed-by"] = ec.Name, "metapilot"
	return labels
}

// selector excludes the pods of backups and restores, which have the cluster's label too.
func selector(ec *v1alpha1.EtcdCluster) map[string]string {
	return map[string]string{v1alpha1.EtcdClusterLabel: ec.Name, "app.kubernetes.io/name": "etcd"}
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

func pullSecretRefs(ec *v1alpha1.EtcdCluster, c Config) (refs []corev1.LocalObjectReference) {
	for _, own := range ec.Spec.Managed.ImagePullSecrets {
		refs = append(refs, corev1.LocalObjectReference{Name: own.Name})
	}
	for _, source := range c.PullSecrets {
		refs = append(refs, corev1.LocalObjectReference{Name: PullSecretCopy(ec, source)})
	}
	return refs
}

// pullSecretCopies returns copies of the operator's pull secrets. It refuses Secrets that hold no registry credentials.
func pullSecretCopies(o Observed, c Config) (copies []metav1.Object, invalid problem) {
	for _, key := range c.PullSecrets {
		source := o.PullSecrets[key]
		if p := agentpod.CheckPullSecret(key, source); p.Reason != "" {
			invalid = problem{Reason: p.Reason, Message: p.Message}
			continue
		}
		copies = append(copies, &corev1.Secret{
			ObjectMeta: OwnedMeta(o.Cluster, PullSecretCopy(o.Cluster, key)), Type: source.Type, Data: source.Data,
		})
	}
	return copies, invalid
}
