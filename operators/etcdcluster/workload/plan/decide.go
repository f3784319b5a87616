package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// steadyInterval is how often a cluster without problems is reconciled, for certificate renewal and pull secrets.
const steadyInterval = 10 * time.Minute

// Decide returns what to do for a standalone cluster.
func Decide(o Observed, c Config) Plan {
	var p Plan
	if len(o.Conflicts) > 0 {
		return p.withCondition(problem{Reason: NameConflictReason, Message: fmt.Sprintf(
			"the cluster needs the names of objects that lack the label %s=%s: %s; "+
				"give the EtcdCluster another name, or delete them if nothing uses them",
			v1alpha1.EtcdClusterLabel, o.Cluster.Name, strings.Join(o.Conflicts, ", "))})
	}
	isNew := dataEvidence(o) == ""
	if !isNew { // The CAs outlive the EtcdCluster, and record that it must never start empty again.
		p.MarkInitialized = slices.DeleteFunc(CASecrets(o.Cluster), func(name string) bool { return !o.Certificates[name].Uninitialized })
	}
	p.Issue = missingCAs(o)
	if isNew && o.StatefulSet == nil && len(p.Issue) > 0 {
		return p.withCondition(problem{Reason: ProgressingReason, Message: "creating the CAs"})
	}
	p.Issue = dueCertificates(o, !isNew && !o.Bootstrap)
	return p.withCondition(p.runWorkload(o, c, isNew))
}

// runWorkload adds the result of etcdset.Decide to the plan. With an invalid spec, an existing StatefulSet keeps its
// template but still follows status.replicas.
func (p *Plan) runWorkload(o Observed, c Config, isNew bool) problem {
	pullSecrets, noPullSecret := pullSecretCopies(o, c)
	desired, invalid := podTemplate(o, c)
	invalid = cmp.Or(invalid, noPullSecret)
	w, noCA := workloadOf(o), caProblem(o)
	w.HadData, w.Spec.GuardSingle = !isNew, c.GuardSinglePods
	if invalid == (problem{}) && (o.StatefulSet != nil || noCA == problem{}) {
		w.Spec.Template = &desired
	}
	setPlan := etcdset.Decide(w)
	p.Remove, p.Restart, p.HistoryDigest = setPlan.Remove, setPlan.Restart, setPlan.HistoryDigest
	if setPlan.StatefulSet != nil { // Without one, a user can still unset initialData or delete old data and start empty.
		p.Bootstrapped = setPlan.Bootstrapped
		etcdset.KeepScaledResources(setPlan.StatefulSet, o.StatefulSet, o.Cluster.Spec.Managed.Resources)
		clients := etcdset.Set{Meta: OwnedMeta(o.Cluster, ClientService(o.Cluster)), Selector: selector(o.Cluster)}
		p.Apply = slices.Concat(pullSecrets, []metav1.Object{clients.Service(false, "client")}, setPlan.Apply)
	}
	if setPlan.Preflight != nil {
		p.Apply = append(p.Apply, setPlan.Preflight)
	}
	return cmp.Or(noCA, invalid, withRemedy(setPlan.Problem), clientSecretProblem(o))
}

// withRemedy reports any refusal of a member's pod with the reason FailedCreate, and appends the remedy.
func withRemedy(p problem) problem {
	if p.Reason != v1alpha1.FailedCreateReason && p.Reason != etcdset.ReplacementRefusedReason {
		return p
	}
	return problem{Reason: v1alpha1.FailedCreateReason, Message: p.Message + "; change spec.managed, or the quota, policy or webhook that rejects it"}
}

func clientSecretProblem(o Observed) problem {
	if _, exists := o.Certificates[ClientSecret(o.Cluster)]; exists {
		return problem{}
	}
	return problem{Reason: ProgressingReason, Message: "creating Secret " + ClientSecret(o.Cluster)}
}

// dataEvidence returns the evidence that the cluster has had data or is to get it from a backup, or "" if it is new.
// Only a new cluster gets CAs and may start empty.
func dataEvidence(o Observed) string {
	_, hasClientSecret := o.Certificates[ClientSecret(o.Cluster)]
	switch {
	case hasClientSecret || workloadOf(o).Initialized():
		return "the cluster has been initialized"
	case o.Cluster.Spec.Managed.InitialData == v1alpha1.InitialDataRestore:
		return "spec.managed.initialData is Restore"
	case o.Backup != "":
		return "EtcdBackup " + o.Backup + " holds data of a cluster with this name"
	case isLostTarget(o):
		return o.RoutedFrom + " routes clients to it"
	}
	return leftovers(o)
}

// isLostTarget reports whether nothing but a route is left of a migration's target.
func isLostTarget(o Observed) bool {
	return o.RoutedFrom != "" && o.Backup == "" && leftovers(o) == ""
}

// leftovers describes an object left by an earlier cluster, or returns "". CAs marked Uninitialized mean there is none.
func leftovers(o Observed) string {
	hasUninitializedCA := false
	for _, name := range CASecrets(o.Cluster) {
		ca, exists := o.Certificates[name]
		if exists && !ca.Uninitialized {
			return "Secret " + name + " belongs to an initialized cluster"
		}
		hasUninitializedCA = hasUninitializedCA || exists
	}
	switch {
	case hasUninitializedCA:
		return ""
	case len(o.Claims) > 0:
		return "PersistentVolumeClaim " + Names(o.Cluster).ClaimName(o.Claims[0]) + " may hold data"
	case o.StatefulSet != nil || len(o.Pods) > 0 || len(o.Certificates) > 0:
		return "objects of an earlier cluster exist"
	}
	return ""
}

// workloadOf returns the input of etcdset.Decide. The caller adds the template and HadData.
func workloadOf(o Observed) etcdset.Workload {
	ec := o.Cluster
	preflight := OwnedMeta(ec, Names(ec).PreflightPod())
	preflight.Labels["app.kubernetes.io/name"] = "etcd-preflight"
	w := etcdset.Workload{
		Spec: etcdset.Spec{
			Meta: OwnedMeta(ec, ec.Name), Selector: selector(ec), Ports: []string{"client", "peer", "metrics"},
			Members: ec.Spec.Managed.Members, Storage: ec.Spec.Managed.Storage, Preflight: &preflight, Field: "spec.managed",
			RetryToken: o.RetryToken, AwaitsRestore: awaitsRestore(o), Stop: ec.Status.Hibernated,
		},
		Now: o.Now, Cluster: ec, Bootstrapping: o.Bootstrap, HasBudget: o.Budget, Deployed: etcdset.ReadDeployed(o.StatefulSet),
		Claims: &etcdset.Claims{Locked: o.ClaimLocked}, DeletedClaims: o.DeletedClaims, Refusal: o.Refusal,
		Preflight: etcdset.ReadPreflight(o.Preflight), SavedHistory: o.SavedHistory, ClusterToken: o.ClusterToken,
	}
	for _, ordinal := range o.Claims {
		w.Claims.Add(ordinal, o.ClaimTimes[ordinal])
	}
	for _, pod := range o.Pods {
		if m, probed := o.Members[pod.Name]; probed {
			pod.Healthy, pod.Leader = m.Healthy, m.Leader
		}
		w.Pods = append(w.Pods, pod)
	}
	return w
}

func awaitsRestore(o Observed) bool {
	return o.Cluster.Spec.Managed.InitialData == v1alpha1.InitialDataRestore && o.Cluster.Status.Identity == nil
}

func (p Plan) withCondition(found problem) Plan {
	p.Condition, p.Recheck = found.Condition(), cmp.Or(found.Recheck(), steadyInterval)
	return p
}
