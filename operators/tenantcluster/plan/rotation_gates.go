package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// propagationTime is the least time for which a CA stays in Preparing and in Switching. It is for clients that are not
// restarted, but reload: backup agents, Prometheus, and pods that mount kube-root-ca.crt.
const propagationTime = 90 * time.Second

// cannotStartRotation returns why no rotation may start now; "" if one may.
func cannotStartRotation(o Observed) string {
	switch {
	case keyringOf(o) == nil || !credentialsComplete(o):
		return "waiting for the tenant's CAs and keys"
	case isAsleep(o.Tenant):
		return "waiting for the tenant to wake from hibernation"
	case o.Tenant.Status.Upgrade.InProgress():
		return "waiting for the upgrade to finish"
	}
	return ""
}

// waitsFor returns what keeps a running rotation in its phase; "" if it may go on.
func waitsFor(o Observed, name v1alpha1.Credential) string {
	r := keyringOf(o).Rotation(name)
	own := ""
	switch {
	case r.Phase == v1alpha1.RotationWaitingForClients:
		own = awaitedClients(o, name, r)
	case r.Phase == v1alpha1.RotationRewriting && !progressOf(o, name).Done:
		own = cmp.Or(progressOf(o, name).Message, "rewriting objects")
	case r.Phase == v1alpha1.RotationRetiring && awaitedPods(o) == "":
		own = awaitedRemoval(o, name, r)
	}
	if isAsleep(o.Tenant) {
		return "waiting for the tenant to wake from hibernation"
	}
	// All rotations share these gates, so that those that started together restart pods together.
	return cmp.Or(own, awaitedCredentials(o), awaitedPods(o), awaitedHealth(o), awaitedCopies(o), awaitedPropagation(o))
}

// awaitedRemoval waits until the tenant no longer publishes a retired CA. Its admin must not be able to block a
// rotation, so a refusal is only a warning.
func awaitedRemoval(o Observed, name v1alpha1.Credential, r keyring.Rotation) string {
	found := o.Function.Findings
	if name != CA && name != FrontProxyCA || found.Started.After(r.Since) && (found.TrustCurrent || found.TrustError != "") {
		return ""
	}
	return "removing the old CA from the tenant's ConfigMap kube-system/extension-apiserver-authentication"
}

func isAsleep(t *v1alpha1.TenantCluster) bool { return t.Spec.Hibernate || !t.Awake() }

func progressOf(o Observed, name v1alpha1.Credential) keyring.Progress {
	return keyringOf(o).Progress(name, o.Rotation.Progress)
}

func awaitedClients(o Observed, name v1alpha1.Credential, r keyring.Rotation) string {
	t, request, progress := o.Tenant, requestFor(o.Tenant, name), progressOf(o, name)
	switch {
	case request.Force == r.ID:
		return ""
	case !progress.Done:
		return cmp.Or(progress.Message, "looking for clients that still depend on the old one")
	case name == v1alpha1.CredentialCA && request.Confirm != r.ID:
		return fmt.Sprintf("no node depends on the old CA; replace all kubeconfigs, then run "+
			"\"metapilot rotate confirm %s ca --namespace %s\"", t.Name, t.Namespace)
	case name == v1alpha1.CredentialCA:
		return ""
	}
	overlap := defaultTokenOverlap
	if t.Spec.Rotation != nil && t.Spec.Rotation.ServiceAccountKeyOverlap != nil {
		overlap = t.Spec.Rotation.ServiceAccountKeyOverlap.Duration
	}
	if end := r.Since.Add(overlap); o.Now.Before(end) {
		return "waiting until " + end.Format(time.RFC3339) + " for pods to refresh their tokens"
	}
	return ""
}

func awaitedCredentials(o Observed) string {
	var names []string
	for _, r := range outdatedCredentials(o) {
		names = append(names, r.Name)
	}
	switch {
	case !credentialsComplete(o):
		return "waiting for the tenant's CAs and keys"
	case len(names) > 0:
		return "reissuing " + strings.Join(names, ", ")
	}
	return ""
}

// awaitedPods looks for pods with the CAs and keys of an earlier phase. One that is terminating still serves requests.
func awaitedPods(o Observed) string {
	marks := map[string]string{}
	for _, name := range v1alpha1.Credentials() {
		marks[string(name)] = rotationMark(o, string(name))
	}
	pending := map[string]bool{}
	for _, component := range Components {
		if readyPods(o, component) == 0 || component != Etcd && !o.Deployments[component].rolled() {
			pending[component] = true
		}
	}
	for _, pod := range o.Rotation.Pods {
		if slices.ContainsFunc(credentialsOfComponent(pod.Component), func(name string) bool {
			return !pod.Ready || pod.Annotations[RotationAnnotationPrefix+name] != marks[name]
		}) {
			pending[pod.Component] = true
		}
	}
	if len(pending) == 0 {
		return ""
	}
	return "waiting for all pods of " + strings.Join(sortedKeys(pending), ", ") + " to be up to date and ready"
}

func awaitedHealth(o Observed) string {
	for _, c := range []metav1.Condition{available(o), etcdHealthy(o)} {
		if c.Status != metav1.ConditionTrue {
			return fmt.Sprintf("waiting for the condition %s, which is false with reason %s", c.Type, c.Reason)
		}
	}
	return ""
}

// awaitedCopies makes sure that nothing is signed or encrypted with a key that exists only once.
func awaitedCopies(o Observed) string {
	switch {
	case !o.Rotation.BundleCurrent:
		return "waiting for Secret " + v1alpha1.CredentialsBundleSecret + " to be updated"
	case len(o.Rotation.BackupsBehind) > 0:
		return "waiting for EtcdBackup " + strings.Join(o.Rotation.BackupsBehind, ", ") +
			" to store the new keys; if it is failing, repair or suspend it"
	}
	return ""
}

func awaitedPropagation(o Observed) string {
	if r, workers := rotationOf(o, CA), o.Tenant.Status.Workers; r.Running() && workers != nil && workers.CABundleDigest != "" {
		sum := sha256.Sum256(r.Trust(o.Rotation.Signers[CA][corev1.TLSCertKey]))
		if workers.CABundleDigest != hex.EncodeToString(sum[:]) {
			return "waiting for the CAs to be published in the tenant's cluster-info; see status.workers"
		}
	}
	for _, name := range []string{CA, FrontProxyCA, EtcdClientCA, EtcdPeerCA} {
		r := rotationOf(o, name)
		reloads := r.Phase == v1alpha1.RotationPreparing || r.Phase == v1alpha1.RotationSwitching
		if end := r.Since.Add(propagationTime); reloads && o.Now.Before(end) {
			return "waiting until " + end.Format(time.RFC3339) + " for clients to reload their certificates"
		}
	}
	return ""
}
