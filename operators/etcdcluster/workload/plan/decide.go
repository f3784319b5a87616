package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// Intervals between reconciles when no event arrives.
const (
	// progressInterval covers what no watch reports: the health of members, and timeouts.
	progressInterval = 3 * time.Second
	// problemInterval notices changes to objects that are not watched.
	problemInterval = 30 * time.Second
	// steadyInterval is for certificate renewal and pull secrets.
	steadyInterval = 10 * time.Minute
)

// Decide returns what to do for a standalone cluster.
func Decide(o Observed, c Config) Plan {
	var p Plan
	if len(o.Conflicts) > 0 {
		return p.reporting(problem{NameConflictReason, fmt.Sprintf(
			"the cluster needs the names of objects that lack the label %s=%s: %s; "+
				"give the EtcdCluster another name, or delete them if nothing uses them",
			v1alpha1.EtcdClusterLabel, o.Cluster.Name, strings.Join(o.Conflicts, ", "))})
	}
	isNew := history(o) == ""
	if !isNew {
		p.endBootstrap(o)
	}
	p.Issue = missingCAs(o)
	if isNew && o.StatefulSet == nil && len(p.Issue) > 0 {
		return p.reporting(problem{ProgressingReason, "creating the CAs"})
	}
	p.Issue = dueCertificates(o, !isNew && !o.Bootstrap)
	noCA := caProblem(o)
	if o.StatefulSet == nil && noCA != (problem{}) {
		return p.reporting(noCA)
	}
	return p.reporting(cmp.Or(noCA, p.runWorkload(o, c, isNew)))
}

// runWorkload adds the workload and the next step of its rollout. With an invalid spec, an existing StatefulSet keeps
// its template but still follows status.replicas.
func (p *Plan) runWorkload(o Observed, c Config, isNew bool) problem {
	copies, noPullSecret := pullSecretCopies(o, c)
	desired, invalid := podTemplate(o, c)
	if invalid = cmp.Or(invalid, noPullSecret); invalid != (problem{}) {
		if o.StatefulSet == nil {
			return invalid
		}
		desired = o.StatefulSet.Spec.Template
	}
	preflight := p.preflight(o, desired)
	if preflight != (problem{}) {
		desired = o.StatefulSet.Spec.Template
	}
	w := workloadOf(o, !isNew)
	count := w.Replicas()
	if w.Status.Hibernated {
		count = 0
	}
	set, templates := etcdSet(o, o.Cluster.Name).Roll(etcdset.Rollout{
		Desired: desired, History: templateHistory(o), Pods: o.Pods, Replicas: count, RetryToken: o.RetryToken, Now: o.Now,
	}, etcdset.Claim(metav1.ObjectMeta{Name: etcdnames.DataVolume, Labels: Labels(o.Cluster)}, o.Cluster.Spec.Managed.Storage))
	etcdset.KeepScaledResources(set, o.StatefulSet, o.Cluster.Spec.Managed.Resources)
	p.Apply = append(append(copies, p.Apply...), etcdSet(o, o.Cluster.Name).Service(true, "client", "peer", "metrics"),
		etcdSet(o, ClientService(o.Cluster)).Service(false, "client"))
	if isNew {
		p.Apply = append(p.Apply, bootstrapConfigMap(o.Cluster, count))
	}
	p.Apply = append(p.Apply, set)
	if needsBudget(o, c, count) {
		p.Apply = append(p.Apply, etcdSet(o, o.Cluster.Name).Budget(count))
	} else if o.Budget { // It would block every drain of the single member's node.
		p.Remove = append(p.Remove, &policyv1.PodDisruptionBudget{ObjectMeta: OwnedMeta(o.Cluster, o.Cluster.Name)})
	}
	hash := set.Spec.Template.Annotations[etcdset.HashAnnotation]
	p.Restart = nextRestart(o, w, hash)
	return cmp.Or(invalid, rollbackProblem(templates), admissionProblem(o, hash), preflight, startProblem(o, w),
		rolloutProblem(o, hash, templates, p.Restart))
}

// needsBudget is true for a single member only while a NodeOperation can move it.
func needsBudget(o Observed, c Config, count int32) bool {
	return count > 1 || (count == 1 && (c.GuardSinglePods || drainapi.IsGuarded(o.Cluster)))
}

// history returns the evidence that the cluster has had data or is to get it from a backup, or "" if it is new. Only a
// new cluster gets CAs and may start empty.
func history(o Observed) string {
	_, hasClientSecret := o.Certificates[ClientSecret(o.Cluster)]
	switch status := o.Cluster.Status; {
	case status.Identity != nil || status.Lock != nil || hasClientSecret || workloadOf(o, false).Formed():
		return "the cluster has been initialized"
	case o.Cluster.Spec.Managed.InitialData == v1alpha1.InitialDataRestore:
		return "spec.managed.initialData is Restore"
	case o.Backup != "":
		return "EtcdBackup " + o.Backup + " holds data of a cluster with this name"
	}
	return leftovers(o)
}

// leftovers tells the objects of an earlier cluster from those of one that is still bootstrapping, whose CAs are marked.
func leftovers(o Observed) string {
	marked := false
	for _, name := range CASecrets(o.Cluster) {
		ca, exists := o.Certificates[name]
		if exists && !ca.Uninitialized {
			return "Secret " + name + " belongs to an initialized cluster"
		}
		marked = marked || exists
	}
	switch {
	case marked:
		return ""
	case len(o.Claims) > 0:
		return "PersistentVolumeClaim " + Names(o.Cluster).ClaimName(o.Claims[0]) + " may hold data"
	case o.StatefulSet != nil || len(o.Pods) > 0 || len(o.Certificates) > 0:
		return "objects of an earlier cluster exist"
	}
	return ""
}

// endBootstrap records on the CAs, which outlive the EtcdCluster, that the cluster must never start empty again.
func (p *Plan) endBootstrap(o Observed) {
	p.MarkInitialized = slices.DeleteFunc(CASecrets(o.Cluster), func(name string) bool {
		return !o.Certificates[name].Uninitialized
	})
	if o.Bootstrap {
		name := Names(o.Cluster).BootstrapConfigMap()
		p.Remove = append(p.Remove, &corev1.ConfigMap{ObjectMeta: OwnedMeta(o.Cluster, name)})
	}
}

// workloadOf returns the input of the life cycle's rules.
func workloadOf(o Observed, hadData bool) etcdset.Workload {
	w := etcdset.Workload{
		Now: o.Now, Names: Names(o.Cluster), Desired: o.Cluster.Spec.Managed.Members, Status: o.Cluster.Status,
		HadData: hadData, Bootstrapping: o.Bootstrap, Deployed: etcdSet(o, o.Cluster.Name).Deployed, Claims: &etcdset.Claims{},
	}
	for _, ordinal := range o.Claims {
		w.Claims.Add(ordinal, o.ClaimTimes[ordinal])
	}
	for _, pod := range o.Pods {
		pod.Healthy, pod.Leader = o.Members[pod.Name].Healthy, o.Members[pod.Name].Leader
		w.Pods = append(w.Pods, pod)
	}
	return w
}

func templateHistory(o Observed) etcdset.History {
	if o.StatefulSet == nil {
		return etcdset.History{}
	}
	return etcdset.ReadHistory(o.StatefulSet.Annotations)
}

func (p Plan) reporting(found problem) Plan {
	p.Condition = metav1.Condition{
		Type: v1alpha1.WorkloadReadyCondition, Status: metav1.ConditionFalse, Reason: found.reason, Message: found.message,
	}
	switch found.reason {
	case "":
		p.Condition.Status, p.Condition.Reason = metav1.ConditionTrue, UpToDateReason
		p.Condition.Message, p.Recheck = "the members run the desired version and settings", steadyInterval
	case ProgressingReason, RollingOutReason:
		p.Recheck = progressInterval
	default:
		p.Recheck = problemInterval
	}
	return p
}
