package agentrun

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// Inputs are the users' objects that an agent pod depends on.
type Inputs struct {
	// Problem describes the first of these objects that is missing or unusable.
	Problem agentpod.Problem
	// DecryptProblem is why a pod cannot read the backup, although it can write to it.
	DecryptProblem agentpod.Problem
	// HasRecipient is true if the encryption Secret offers a public key.
	HasRecipient bool
	// KeyIDs identify the keys of which the encryption Secret has the public or the private half. The first encrypts.
	KeyIDs []string
	// Secrets are the contents of the S3 and encryption Secrets.
	Secrets []map[string][]byte

	claim       *corev1.PersistentVolumeClaim
	pullSecrets []*corev1.Secret
}

// ReadInputs reads and checks what an agent needs in order to reach a storage. The reader must not be a narrowed cache.
func ReadInputs(ctx context.Context, r client.Reader, c Config, namespace string, s v1alpha1.BackupStorage) (Inputs, error) {
	in := Inputs{Problem: c.Problem()}
	if s.S3 != nil && s.S3.SecretRef != nil {
		key := client.ObjectKey{Namespace: namespace, Name: s.S3.SecretRef.Name}
		secret, err := Find[corev1.Secret](ctx, r, key)
		if err != nil {
			return in, err
		}
		in.checkSecret(secret, key, agentapi.AccessKeyIDFile, agentapi.SecretAccessKeyFile)
	}
	if s.EncryptionSecretRef != nil {
		key := client.ObjectKey{Namespace: namespace, Name: s.EncryptionSecretRef.Name}
		if err := in.readEncryptionSecret(ctx, r, key); err != nil {
			return in, err
		}
	}
	if s.Volume != nil {
		if err := in.readClaim(ctx, r, client.ObjectKey{Namespace: namespace, Name: s.Volume.ClaimName}); err != nil {
			return in, err
		}
	}
	err := in.readPullSecrets(ctx, r, c)
	return in, err
}

func (in *Inputs) reject(reason, format string, args ...any) {
	in.Problem = cmp.Or(in.Problem, agentpod.Problem{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

func (in *Inputs) checkSecret(secret *corev1.Secret, key client.ObjectKey, required ...string) {
	if secret == nil {
		in.reject(agentpod.SecretInvalidReason, "Secret %s does not exist; create it with the keys %v", key, required)
		return
	}
	for _, name := range required {
		if len(secret.Data[name]) == 0 {
			in.reject(agentpod.SecretInvalidReason, "Secret %s has no key %q; add it", key, name)
		}
	}
	in.Secrets = append(in.Secrets, secret.Data)
}

func (in *Inputs) readClaim(ctx context.Context, r client.Reader, key client.ObjectKey) (err error) {
	if in.claim, err = Find[corev1.PersistentVolumeClaim](ctx, r, key); err != nil {
		return err
	}
	if in.claim == nil || in.claim.DeletionTimestamp != nil {
		in.reject(agentpod.VolumeInvalidReason, "PersistentVolumeClaim %s does not exist or is being deleted; create it", key)
	}
	return nil
}

func (in *Inputs) readPullSecrets(ctx context.Context, r client.Reader, c Config) error {
	for _, key := range c.PullSecrets {
		secret, err := Find[corev1.Secret](ctx, r, key)
		if err != nil {
			return err
		}
		problem := agentpod.CheckPullSecret(key, secret)
		in.Problem = cmp.Or(in.Problem, problem)
		if problem.Reason == "" {
			in.pullSecrets = append(in.pullSecrets, secret)
		}
	}
	return nil
}

// PullSecrets returns copies of the operator's image pull secrets, whose names extend the one in meta, and the
// references for a pod. These include the pull secrets of the tenant, which may be nil.
func (in *Inputs) PullSecrets(
	meta metav1.ObjectMeta, tenant *v1alpha1.TenantCluster,
) (copies []*corev1.Secret, refs []corev1.LocalObjectReference) {
	for _, source := range in.pullSecrets {
		secret := &corev1.Secret{ObjectMeta: *meta.DeepCopy(), Type: source.Type, Data: source.Data}
		secret.Name += "-pull-" + Digest(source.Namespace, source.Name, source.Type)[:8]
		copies, refs = append(copies, secret), append(refs, corev1.LocalObjectReference{Name: secret.Name})
	}
	if tenant != nil {
		for _, ref := range tenant.Spec.ImagePullSecrets {
			refs = append(refs, corev1.LocalObjectReference{Name: ref.Name})
		}
	}
	return copies, refs
}

// ShareVolume returns the node on which the named pod must run in order to share the backup volume with another agent.
// It is empty if any node will do.
func (in *Inputs) ShareVolume(
	ctx context.Context, r client.Reader, name string,
) (node string, problem agentpod.Problem, err error) {
	if in.claim == nil || slices.Contains(in.claim.Spec.AccessModes, corev1.ReadWriteMany) {
		return "", problem, nil
	}
	var pods corev1.PodList
	if err := r.List(ctx, &pods, client.InNamespace(in.claim.Namespace), client.MatchingLabels{NameLabel: Name}); err != nil {
		return "", problem, fmt.Errorf("listing agent pods: %w", err)
	}
	for _, pod := range pods.Items {
		if pod.Name == name || !uses(&pod, in.claim.Name) {
			continue
		}
		if slices.Contains(in.claim.Spec.AccessModes, corev1.ReadWriteOncePod) {
			problem = agentpod.Problem{Reason: agentpod.VolumeInvalidReason, Message: fmt.Sprintf(
				"PersistentVolumeClaim %s is ReadWriteOncePod and in use by pod %s; use ReadWriteOnce, or suspend the "+
					"EtcdBackup during a restore", in.claim.Name, pod.Name)}
		}
		return pod.Spec.NodeName, problem, nil
	}
	return "", problem, nil
}

func uses(pod *corev1.Pod, claim string) bool {
	running := pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil
	return running && slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim
	})
}

// Digest returns a short hash of values that can be encoded as JSON.
func Digest(values ...any) string {
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(values) // API objects, strings and bytes always encode.
	return hex.EncodeToString(hash.Sum(nil)[:8])
}
