package rotation

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// propagationTime is the least time for which a CA stays in Preparing and in Switching. It is for clients that are not
// restarted, but reload: backup agents, Prometheus, and pods that mount kube-root-ca.crt.
const propagationTime = 90 * time.Second

// cannotStartRotation returns why no rotation may start now; "" if one may.
func cannotStartRotation(in Input) string {
	if credential.KeyringOf(in.Keys) == nil || !credential.Complete(in.Keys) {
		return "waiting for the tenant's CAs and keys"
	}
	return in.Wait
}

// phaseBlocker returns why a running rotation cannot enter its next phase; "" if it can.
func phaseBlocker(in Input, name v1alpha1.Credential) string {
	r := credential.KeyringOf(in.Keys).Rotation(name)
	phaseWait := ""
	switch {
	case isAsleep(in.Tenant):
		return "waiting for the tenant to wake from hibernation"
	case r.Phase == v1alpha1.RotationWaitingForClients:
		phaseWait = awaitedClients(in, name, r)
	case r.Phase == v1alpha1.RotationRewriting && !progressOf(in, name).Done:
		phaseWait = cmp.Or(progressOf(in, name).Message, "rewriting objects")
	case r.Phase == v1alpha1.RotationRetiring && AwaitedPods(in) == "":
		phaseWait = awaitedRemoval(in, name, r)
	}
	// These checks cover all rotations, so that rotations that started together advance together and share pod restarts.
	return cmp.Or(phaseWait, awaitedCredentials(in), AwaitedPods(in), in.Unhealthy, awaitedCopies(in), awaitedPropagation(in))
}

// awaitedRemoval returns a wait message while the tenant still publishes a retired CA. If admission rejects the
// removal, the rotation goes on, because the tenant's admin must not be able to block it.
func awaitedRemoval(in Input, name v1alpha1.Credential, r keyring.Rotation) string {
	found := in.Findings
	removedOrRejected := found.Started.After(r.Since) && (found.TrustCurrent || found.TrustError != "")
	if name != credential.CA && name != credential.FrontProxyCA || removedOrRejected {
		return ""
	}
	return "removing the old CA from the tenant's ConfigMap kube-system/extension-apiserver-authentication"
}

func isAsleep(t *v1alpha1.TenantCluster) bool { return t.HibernationRequested() || !t.Awake() }

func progressOf(in Input, name v1alpha1.Credential) keyring.Progress {
	return credential.KeyringOf(in.Keys).Progress(name, in.State.Progress)
}

func awaitedClients(in Input, name v1alpha1.Credential, r keyring.Rotation) string {
	t, request, progress := in.Tenant, in.Tenant.RotationRequest(name), progressOf(in, name)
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
	if end := r.Since.Add(overlap); in.Now.Before(end) {
		return "waiting until " + end.Format(time.RFC3339) + " for pods to refresh their tokens"
	}
	return ""
}

func awaitedCredentials(in Input) string {
	var names []string
	for _, r := range outdatedCredentials(in.Keys) {
		names = append(names, r.Name)
	}
	switch {
	case !credential.Complete(in.Keys):
		return "waiting for the tenant's CAs and keys"
	case len(names) > 0:
		return "reissuing " + strings.Join(names, ", ")
	}
	return ""
}

// AwaitedPods returns a wait message while pods are unready or have an earlier phase's keys. Terminating pods count.
func AwaitedPods(in Input) string {
	wanted := map[string]string{}
	for _, name := range v1alpha1.Credentials() {
		wanted[string(name)] = annotationValue(in.Keys, string(name))
	}
	pending := slices.Clone(in.Unsettled)
	for _, pod := range in.State.Pods {
		ready := pod.Ready || auxiliary.IsExtra(pod.Component) // A cloud's outage must not hold up a rotation.
		if slices.ContainsFunc(credentialsOfComponent(pod.Component), func(name string) bool {
			return !ready || pod.Annotations[RotationAnnotationPrefix+name] != wanted[name]
		}) {
			pending = append(pending, pod.Component)
		}
	}
	if len(pending) == 0 {
		return ""
	}
	slices.Sort(pending)
	return "waiting for all pods of " + strings.Join(slices.Compact(pending), ", ") + " to be up to date and ready"
}

// awaitedCopies returns a wait message until the bundle and the backups have the new keys, before they are used.
func awaitedCopies(in Input) string {
	switch {
	case !in.State.BundleCurrent:
		return "waiting for Secret " + v1alpha1.CredentialsBundleSecret + " to be updated"
	case len(in.State.BackupsBehind) > 0:
		return "waiting for EtcdBackup " + strings.Join(in.State.BackupsBehind, ", ") +
			" to store the new keys; if it is failing, repair or suspend it"
	}
	return ""
}

// awaitedPropagation returns a wait message until cluster-info has the new CAs and propagationTime has passed.
func awaitedPropagation(in Input) string {
	if r, workers := credential.RotationOf(in.Keys, credential.CA), in.Tenant.Status.Workers; r.Running() && workers != nil && workers.CABundleDigest != "" {
		sum := sha256.Sum256(r.Trust(in.State.Signers[credential.CA][corev1.TLSCertKey]))
		if workers.CABundleDigest != hex.EncodeToString(sum[:]) {
			return "waiting for the CAs to be published in the tenant's cluster-info; see status.workers"
		}
	}
	for _, name := range []string{credential.CA, credential.FrontProxyCA, credential.EtcdClientCA, credential.EtcdPeerCA} {
		r := credential.RotationOf(in.Keys, name)
		reloads := r.Phase == v1alpha1.RotationPreparing || r.Phase == v1alpha1.RotationSwitching
		if end := r.Since.Add(propagationTime); reloads && in.Now.Before(end) {
			return "waiting until " + end.Format(time.RFC3339) + " for clients to reload their certificates"
		}
	}
	return ""
}
