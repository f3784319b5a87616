package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// preflightPrefix and the start digest are the name of a preflight pod in Observed.Preflights and Plan.Preflight.
const preflightPrefix = "preflight-etcd-"

// Decide is DecideTenant plus the objects and steps that the EtcdCluster controller would plan, from the etcd pods,
// claims and members in Observed. It is kept for callers of the released API; the operator itself calls DecideTenant.
func Decide(o Observed, c Config) Plan {
	simulated := withSimulatedClusters(o, Plan{})
	simulated = withSimulatedClusters(o, DecideTenant(simulated, c)) // Simulate the EtcdClusters' response to a first plan.
	p := DecideTenant(simulated, c)
	p.EtcdClusters = nil
	current := WithDedicatedEtcds(simulated)
	for _, resource := range slices.Sorted(maps.Keys(p.etcds)) {
		p.addEtcdSteps(o, etcdOf(current, resource))
	}
	return p
}

// addEtcdSteps replaces the ConfigMap with an etcd's Spec by the objects and steps that its controller would plan.
func (p *Plan) addEtcdSteps(o Observed, e datastore.Etcd) {
	w := workloadOf(o, e, p.etcds[e.Resource])
	decided := etcdset.Decide(w)
	steps := EtcdSteps{Resource: e.Resource, EndBootstrap: w.Bootstrapping && decided.Bootstrapped}
	if observedEtcd(o, e.Resource).Cluster == nil {
		steps.EtcdCluster = etcdOf(o, e.Resource).ClusterToWrite("")
	}
	objects := slices.DeleteFunc(decided.Apply, func(object metav1.Object) bool {
		bootstrap, isBootstrap := object.(*corev1.ConfigMap)
		steps.Bootstrap = cmp.Or(bootstrap, steps.Bootstrap)
		return isBootstrap
	})
	specAt := slices.IndexFunc(p.Objects, func(object metav1.Object) bool { return object.GetName() == e.Names().WorkloadConfigMap() })
	p.Objects = slices.Replace(p.Objects, specAt, specAt+1, objects...)
	p.Unwanted = append(p.Unwanted, decided.Remove...)
	if pod, found := podstate.Named(o.Pods, decided.Restart.Restart); found {
		steps.Restart = &Restart{Pod: pod.Name, UID: pod.UID, MoveLeader: decided.Restart.MoveLeader, Reason: "its pod template changed"}
	}
	if e.Resource != "" {
		p.DedicatedEtcd.Clusters = append(p.DedicatedEtcd.Clusters, steps)
		return
	}
	p.EtcdCluster, p.Bootstrap, p.EndBootstrap, p.Restart = steps.EtcdCluster, steps.Bootstrap, steps.EndBootstrap, steps.Restart
	passed := w.Preflight != nil && w.Preflight.Succeeded
	w.Preflight, w.PreflightRefusal = nil, "" // Decide again as if there were no preflight pod, to get its spec.
	if pod := etcdset.Decide(w).Preflight; pod != nil {
		pod.Name = preflightPrefix + StartDigest(w.Spec.Template.Spec)
		if _, exists := podstate.Named(o.Preflights, pod.Name); !exists || !passed {
			p.Preflight = &Preflight{Pod: pod, Create: !exists && o.PreflightRefusal == ""}
		}
	}
}

// workloadOf is the input that the controller of an EtcdCluster would have.
func workloadOf(o Observed, e datastore.Etcd, s etcdset.Spec) etcdset.Workload {
	seen := observedEtcd(o, e.Resource)
	w := etcdset.Workload{
		Now: o.Now, Spec: s, Tenant: o.Tenant, Cluster: cmp.Or(etcdOf(o, e.Resource).Own(), &v1alpha1.EtcdCluster{}), HasBudget: true,
		HadData: !MayBootstrap(o.Tenant, e.Resource) || e.Routed() && e.Clients.Deployed, Bootstrapping: seen.BootstrapExists,
		Deployed: e.Deployed, Claims: seen.Claims, PreflightRefusal: o.PreflightRefusal,
	}
	w.Spec.Meta, w.Spec.Members = e.Spec().Meta, o.Tenant.Spec.Etcd.Members
	for _, p := range e.Pods {
		pod := memberPod(p)
		if i := slices.IndexFunc(seen.Pods, func(other etcdset.Pod) bool { return other.Name == p.Name }); i >= 0 {
			pod.Failing, pod.OOMKilled, pod.Empty = seen.Pods[i].Failing, seen.Pods[i].OOMKilled, p.Empty || seen.Pods[i].Empty
		}
		if i := slices.IndexFunc(seen.Members, func(m Member) bool { return m.Pod == p.Name }); i >= 0 {
			pod.Healthy, pod.Leader = seen.Members[i].Healthy, seen.Members[i].Leader
		}
		w.Pods = append(w.Pods, pod)
	}
	if e.Resource == "" && len(o.Preflights) > 0 {
		p := o.Preflights[0]
		w.Preflight = &etcdset.Preflight{
			Pod: memberPod(p), Tries: strings.TrimPrefix(p.Name, preflightPrefix), Created: p.Since,
			Succeeded: p.Ready || p.Completed, Evicted: p.Finished && !p.Completed, Rejected: p.LastExit.Code != 0,
		}
		w.Preflight.Terminating, w.Preflight.Failing = p.Terminating, strings.Contains(p.Waiting, "Image")
		w.Preflight.Problem = cmp.Or(p.Why, p.LastExit.String())
	}
	return w
}

func memberPod(p Pod) etcdset.Pod {
	return etcdset.Pod{
		Name: p.Name, Hash: p.Hash, Ready: p.Ready, Running: p.Running, Terminating: p.Terminating || p.Finished,
		Since: p.Since, Empty: p.Empty, Problem: p.Why,
	}
}

// withSimulatedClusters gives each EtcdCluster the status that its controllers would report for the Specs of a plan.
func withSimulatedClusters(o Observed, p Plan) Observed {
	simulated, current := o, WithDedicatedEtcds(o)
	simulated.DedicatedEtcd.Clusters = map[v1alpha1.DedicatedResource]ObservedEtcd{}
	maps.Copy(simulated.DedicatedEtcd.Clusters, o.DedicatedEtcd.Clusters)
	for _, e := range allEtcds(current) {
		seen := observedEtcd(o, e.Resource)
		if e.Cluster == nil || e.Own() != nil {
			seen.Cluster = simulateCluster(o, e, p.etcds[e.Resource])
		}
		if e.Resource == "" {
			simulated.EtcdCluster = seen.Cluster
			continue
		}
		leftovers := e.Cluster != nil || len(seen.Pods) > 0 || seen.Claims == nil || seen.Claims.Count > 0
		if o.Tenant.DedicatedEtcdStatus(e.Resource).Removing && !leftovers {
			seen.Cluster = nil
		}
		simulated.DedicatedEtcd.Clusters[e.Resource] = seen
	}
	return simulated
}

// simulateCluster returns an etcd's EtcdCluster as it would be once its controller has reconciled the Spec s.
func simulateCluster(o Observed, e datastore.Etcd, s etcdset.Spec) *v1alpha1.EtcdCluster {
	_, digest := s.ConfigMap()
	c, seen, w := cmp.Or(e.ClusterToWrite(digest), e.Cluster.DeepCopy()), observedEtcd(o, e.Resource), workloadOf(o, e, s)
	problem := etcdset.Decide(w).Problem
	if replaced := replacedData(e.KnownIdentity(), seen.Members); replaced != "" {
		problem = etcdset.Problem{Reason: v1alpha1.DataLostReason, Message: replaced + "; create an EtcdRestore"}
	} else if o.Tenant.DedicatedEtcdStatus(e.Resource).Removing {
		problem = etcdset.Problem{Reason: etcdset.DeletedReason}
	}
	workload := problem.Condition()
	workload.ObservedGeneration, workload.LastTransitionTime = c.Generation, tenant.TimeOf(o.Now)
	if f := seen.StatefulSet.CreateFailure; f.Message != "" && !strings.HasSuffix(f.Message, " is being deleted") {
		workload.Reason, workload.Message, workload.LastTransitionTime.Time = v1alpha1.FailedCreateReason, f.Message, f.Since
	}
	apimeta.RemoveStatusCondition(&c.Status.Conditions, workload.Type)
	apimeta.RemoveStatusCondition(&c.Status.Conditions, v1alpha1.AvailableCondition)
	c.Status.Conditions = append(c.Status.Conditions, workload, tenant.ConditionTrue(v1alpha1.AvailableCondition, "Serving", ""))
	c.Status.Bootstrapped = w.Initialized() && !seen.BootstrapExists
	setMemberStatuses(&c.Status, seen.Members)
	return c
}

func setMemberStatuses(s *v1alpha1.EtcdClusterStatus, probed []Member) {
	for i := range s.Members {
		s.Members[i].Healthy = false
	}
	for _, m := range probed {
		i := slices.IndexFunc(s.Members, func(known v1alpha1.EtcdMember) bool { return known.Name == m.Pod })
		if i < 0 {
			i, s.Members = len(s.Members), append(s.Members, v1alpha1.EtcdMember{Name: m.Pod})
		}
		s.Members[i].Healthy, s.Members[i].DBSizeBytes, s.Members[i].Alarms = m.Healthy, m.DBSize, strings.Fields(m.Alarm)
		if m.Leader {
			s.Leader = m.Pod
		}
	}
}

// replacedData describes how the members contradict the recorded cluster ID or revision; "" if they do not.
func replacedData(known *v1alpha1.EtcdIdentity, members []Member) string {
	i := slices.IndexFunc(members, func(m Member) bool { return m.Leader && m.Healthy })
	if known == nil || i < 0 {
		return ""
	}
	if id, err := strconv.ParseUint(known.ClusterID, 16, 64); err == nil && id != members[i].ClusterID {
		return fmt.Sprintf("etcd has the cluster ID %x instead of %s", members[i].ClusterID, known.ClusterID)
	}
	if !slices.ContainsFunc(members, func(m Member) bool { return m.Revision >= known.Revision }) {
		return fmt.Sprintf("etcd is behind revision %d, which it had reached", known.Revision)
	}
	return ""
}
