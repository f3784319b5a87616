package agentpod

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// CheckPullSecret returns why a Secret, which is nil if it is missing, must not be copied next to a pod. Only registry
// credentials are, so that a reference to another Secret does not expose it.
func CheckPullSecret(key types.NamespacedName, secret *corev1.Secret) Problem {
	problem := Problem{Reason: v1alpha1.PullSecretInvalidReason}
	switch {
	case secret == nil:
		problem.Message = fmt.Sprintf("image pull secret %s does not exist; create it, or remove the reference to it", key)
	case secret.Type != corev1.SecretTypeDockerConfigJson && secret.Type != corev1.SecretTypeDockercfg:
		problem.Message = fmt.Sprintf("image pull secret %s has type %s; recreate it with kubectl create secret docker-registry", key, secret.Type)
	default:
		return Problem{}
	}
	return problem
}
