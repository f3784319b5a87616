package agentrun

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// BackupRole is the role of an EtcdBackup's agent.
	BackupRole = "backup"
	// BackupAPIPrefix marks the keys in a backup agent's Secret that secure its own API. The others are for etcd.
	BackupAPIPrefix = "api-"
)

// BackupSecret returns the name of the Secret of an EtcdBackup's agent.
func BackupSecret(b *v1alpha1.EtcdBackup) string { return b.Name + "-backup-agent" }

// StoredRevision returns the highest revision that a backup is known to have stored. It asks a running agent, because
// the status follows it only every few minutes.
func StoredRevision(ctx context.Context, c client.Reader, l Locator, b *v1alpha1.EtcdBackup) (int64, error) {
	revision := b.Status.Revision
	secret, err := Find[corev1.Secret](ctx, c, client.ObjectKey{Namespace: b.Namespace, Name: BackupSecret(b)})
	if secret == nil {
		return revision, err
	}
	var pods corev1.PodList
	err = c.List(ctx, &pods, client.InNamespace(b.Namespace), client.MatchingLabels(Labels(b.Spec.ClusterRef.Name, BackupRole, b.Name)))
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.Status.Phase == corev1.PodRunning {
			_, status, _ := Poll(ctx, l, pod, Stored(secret).Section(BackupAPIPrefix), (*agentapi.Client).Status)
			revision = max(revision, status.Revision)
		}
	}
	return revision, err
}
