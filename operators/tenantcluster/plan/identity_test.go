package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// losses is a set of things that a tenant has lost.
type losses uint

const (
	lostUID losses = 1 << iota
	lostStatus
	lostSpecIdentity // also an export of a release that did not record it
	lostEndpoint
	lostEtcdCluster
	lostKubeconfig
	lostNamespace
	lostCA
	lostOtherKeys
	lostBundle
	lostClaims
	lostStatefulSet
	lostDeployments
	allLosses = lostDeployments<<1 - 1

	inNamespace = lostCA | lostOtherKeys | lostBundle | lostClaims | lostStatefulSet | lostDeployments
	// withoutTrace leaves nothing that tells the tenant from a new one.
	withoutTrace = lostStatus | lostSpecIdentity | lostEndpoint | lostEtcdCluster | lostKubeconfig | lostNamespace
)

func (l losses) has(some losses) bool { return l&some == some }

// servingWorld is an initialized tenant with its EtcdCluster, StatefulSet and recorded identity.
func servingWorld(members int32) *world {
	w := newWorld()
	w.o.Tenant.Spec.Etcd.Members = members
	w.run()
	w.o.EtcdCluster = newEtcdCluster(w.o.Tenant, "")
	w.o.EtcdCluster.Status.Identity = &v1alpha1.EtcdIdentity{ID: Namespace(w.o.Tenant), ClusterID: "c1", Revision: 500}
	for i := range w.o.Function.Members {
		w.o.Function.Members[i].ClusterID, w.o.Function.Members[i].Revision = 0xc1, 500
	}
	w.syncEtcdPods()
	p := w.step()
	w.o.Tenant.Spec.ControlPlaneEndpoint = p.Endpoint
	return w
}

// step decides, and stores the identity, the StatefulSet and the status as the controller would.
func (w *world) step() Plan {
	p := Decide(w.o, w.c)
	if p.Record != nil {
		w.o.Tenant.Spec.Identity = p.Record.Identity
	}
	for _, object := range p.Objects {
		if set, ok := object.(*appsv1.StatefulSet); ok {
			w.deploy(set)
		}
	}
	w.o.Tenant.Status = p.Status
	return p
}

// lose returns what is left of a serving tenant. The operator was down meanwhile, and no pod is ready yet.
func lose(healthy Observed, l losses) (Observed, Evidence) {
	o := healthy
	o.Tenant, o.Credentials, o.Deployments = o.Tenant.DeepCopy(), maps.Clone(o.Credentials), maps.Clone(o.Deployments)
	o.Pods, o.EtcdPods, o.Function, o.Claims = nil, nil, Function{}, &Claims{Count: 1, Span: 1}
	o.Sized = false // Workloads are not rendered, which would take most of the time.
	t, home := o.Tenant, Namespace(o.Tenant)
	o.Copies = []CredentialCopy{{Source: SourceBundle, Namespace: home, Digests: t.Spec.Identity.Credentials}}
	e := Evidence{Namespaces: []string{home}, EtcdID: home, Kubeconfig: true, KubeconfigCA: o.Credentials[CA].Digest, Reconciled: true}
	for loss, apply := range map[losses]func(){
		lostUID:          func() { t.UID = "ffffffff-0000-0000-0000-000000000000" },
		lostStatus:       func() { t.Status = v1alpha1.TenantClusterStatus{} },
		lostSpecIdentity: func() { t.Spec.Identity = nil },
		lostEndpoint:     func() { t.Spec.ControlPlaneEndpoint = nil },
		lostEtcdCluster:  func() { o.EtcdCluster, e.EtcdID = nil, "" },
		lostKubeconfig:   func() { e.Kubeconfig, e.KubeconfigCA = false, ""; delete(o.Credentials, Admin) },
		lostNamespace:    func() { e.Namespaces = nil },
		lostCA:           func() { delete(o.Credentials, CA) },
		lostOtherKeys: func() {
			maps.DeleteFunc(o.Credentials, func(name string, _ Credential) bool { return name != CA && name != Admin })
		},
		lostBundle:      func() { o.Copies = nil },
		lostClaims:      func() { o.Claims = &Claims{} },
		lostStatefulSet: func() { o.Etcd, o.EtcdHash = StatefulSet{}, "" },
		lostDeployments: func() { clear(o.Deployments) },
	} {
		if l.has(loss) {
			apply()
		}
	}
	return o, e
}

func TestNoLossMakesATenantStartAnew(t *testing.T) {
	w := servingWorld(1)
	home := Namespace(w.o.Tenant)
	for l := range allLosses + 1 {
		if l.has(withoutTrace) || l.has(lostNamespace) && !l.has(inNamespace) {
			continue
		}
		o, e := lose(w.o, l)
		state := NamespaceMissing
		if slices.Contains(e.Namespaces, Candidate(o.Tenant, e)) {
			state = NamespaceOwned
		}
		location := Locate(o.Tenant, e, state)
		if location.Stalled() != l.has(lostNamespace) || !location.Stalled() && location.Namespace != home {
			t.Fatalf("losses %013b: located at %+v", l, location)
		}
		var p Plan
		if location.Stalled() {
			p = Unplaced(o, location)
		} else {
			if o.Tenant.Status.Namespace = home; location.Identity != nil {
				o.Tenant.Spec.Identity = location.Identity
			}
			p = Decide(o, w.c)
		}
		if wrong := silentLoss(o, p, l); wrong != "" {
			t.Fatalf("losses %013b: %s\n%s", l, wrong, describe(p))
		}
	}
}

// silentLoss describes how a plan would make things worse, or hide what is lost.
func silentLoss(o Observed, p Plan, l losses) string {
	for _, r := range p.Issue {
		if r.Kind != Leaf && r.From == "" || r.Name == Admin && !l.has(lostKubeconfig) {
			return "it replaces " + r.Name
		}
	}
	needsUser := l.has(lostClaims) || l.has(lostBundle) && l&(lostCA|lostOtherKeys) != 0
	stalled := tenant.FindCondition(p.Status.Conditions, v1alpha1.StalledCondition)
	switch {
	case p.Bootstrap != nil:
		return "it bootstraps etcd"
	case needsUser != (stalled != nil):
		return fmt.Sprint("Stalled is ", stalled)
	case needsUser && !strings.Contains(stalled.Message, "EtcdRestore"):
		return "it names no remedy"
	}
	return createsEmptyClaims(o, l)
}

func createsEmptyClaims(o Observed, l losses) string {
	if l.has(lostClaims|lostStatefulSet) && !l.has(lostNamespace) && EtcdReplicas(o) > 0 {
		return "it creates empty claims in the way of a restore"
	}
	return ""
}

// A backup of objects has a pod that would start empty. It is restored without statuses, onto an empty volume.
func TestRestoredPodThatStartsEmptyIsDataLoss(t *testing.T) {
	w := servingWorld(1)
	if w.step(); w.o.Tenant.Spec.Identity.Etcd != nil {
		t.Error("a tenant whose pods cannot start empty has a revision in its spec")
	}
	for i := range w.o.Pods {
		w.o.Pods[i].StartsEmpty = w.o.Pods[i].Component == Etcd
	}
	w.step()
	w.o.EtcdCluster.Status.Identity = &v1alpha1.EtcdIdentity{ClusterID: "c1", Revision: 90000}
	w.o.Function.Members[0].Revision = 90000
	if p := w.step(); p.Record != nil {
		t.Errorf("the spec follows the revision: %+v", p.Record.Identity.Etcd)
	}

	home := Namespace(w.o.Tenant)
	w.o.Tenant.Status, w.o.EtcdCluster = v1alpha1.TenantClusterStatus{}, nil
	w.o.Tenant.Spec.Identity = Locate(w.o.Tenant, Evidence{Namespaces: []string{home}}, NamespaceOwned).Identity
	w.o.Tenant.Status.Namespace, w.o.Function.Members[0].Revision = home, 300
	for range 2 {
		stalled := tenant.FindCondition(w.step().Status.Conditions, v1alpha1.StalledCondition)
		if stalled == nil || stalled.Reason != v1alpha1.DataLostReason {
			t.Fatalf("Stalled is %+v, want DataLost", stalled)
		}
	}
}

func TestLocate(t *testing.T) {
	const earlier, another = "tc-demo-aaaaaaaa", "tc-demo-bbbbbbbb"
	nodePort := func(t *v1alpha1.TenantCluster) {
		t.Spec.ControlPlaneEndpoint = &v1alpha1.Endpoint{Host: "nodes.example", Port: 31000}
	}
	claims := func(name string) func(*v1alpha1.TenantCluster) {
		return func(t *v1alpha1.TenantCluster) { t.Spec.Identity = &v1alpha1.TenantIdentity{Namespace: name} }
	}
	rebuild := func(t *v1alpha1.TenantCluster) { t.Spec.InitialData = v1alpha1.InitialDataRestore }
	for name, test := range map[string]struct {
		change   func(*v1alpha1.TenantCluster)
		evidence Evidence
		state    NamespaceState
		want     string
	}{
		"new":                          {want: "new tc-demo-0d3c5ab1"},
		"new with a chosen endpoint":   {change: nodePort, want: "new tc-demo-0d3c5ab1"},
		"exported, and restored first": {change: nodePort, evidence: Evidence{Reconciled: true}, want: "NamespaceLost"},
		"two namespaces":               {evidence: Evidence{Namespaces: []string{earlier, another}}, want: "NamespaceConflict"},
		"two namespaces, one chosen": {
			change: claims(another), evidence: Evidence{Namespaces: []string{earlier, another}}, state: NamespaceOwned, want: "adopt " + another,
		},
		"another tenant's namespace": {change: claims(earlier), state: NamespaceForeign, want: "NamespaceNotOwned"},
		"another tenant's name":      {change: claims("tc-demo-x-aaaaaaaa"), want: "NamespaceNotOwned"},
		"a bundle names kube-system": {
			change: rebuild, evidence: Evidence{Restored: &CredentialCopy{Namespace: "kube-system"}}, want: "RestoredCredentialsRejected",
		},
		"a bundle of another name": {change: rebuild, evidence: Evidence{Restored: &CredentialCopy{}}, want: "adopt tc-demo-0d3c5ab1"},
		"a backup without credentials": {want: "adopt tc-demo-0d3c5ab1", change: func(t *v1alpha1.TenantCluster) {
			rebuild(t)
			t.Annotations = map[string]string{v1alpha1.RegenerateCredentialsAnnotation: strings.Join(AuthorityNames(), ",")}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			tc := testTenant()
			if test.change != nil {
				test.change(tc)
			}
			l := Locate(tc, test.evidence, test.state)
			got := "new " + l.Namespace
			if l.Stalled() {
				got = locate.StallOf(l).Reason
			} else if l.Identity != nil {
				got = "adopt " + l.Namespace
			}
			if got != test.want {
				t.Errorf("got %q (%+v), want %q", got, l, test.want)
			}
		})
	}
}

func TestLostNamespaceAsksForNoSecondRestore(t *testing.T) {
	tc := testTenant()
	tc.Spec.InitialData = v1alpha1.InitialDataRestore
	for _, want := range []string{"create an EtcdRestore", "wait for the EtcdRestore"} {
		if got := locate.StallOf(Locate(tc, Evidence{}, NamespaceMissing)).Message; !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
		tc.Status.Conditions = append(tc.Status.Conditions, tenant.ConditionTrue(v1alpha1.RestoreInProgressCondition, "Verifying", ""))
	}
}

func TestTenantWithOtherDataIsNeverReady(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Observed)
		reason string
	}{
		"an earlier revision": {func(o *Observed) { o.Function.Members[0].Revision = 80 }, "DataLost"},
		"another cluster ID":  {func(o *Observed) { o.Function.Members[0].ClusterID++ }, "DataLost"},
		"a new EtcdCluster has recorded the empty etcd": {func(o *Observed) {
			o.Function.Members[0].Revision, o.EtcdCluster.Status.Identity = 80, &v1alpha1.EtcdIdentity{ClusterID: "c1", Revision: 80}
		}, "DataLost"},
		"the EtcdCluster reports it": {func(o *Observed) {
			o.EtcdCluster.Status.Conditions = append(o.EtcdCluster.Status.Conditions, tenant.ConditionTrue("Stalled", "DataLost", "gone"))
		}, "DataLost"},
		"the only member is empty":  {func(o *Observed) { o.Pods[0].Ready, o.Pods[0].Empty = false, true }, "DataLost"},
		"a restore has begun":       {func(o *Observed) { o.EtcdCluster.Status.Lock = &v1alpha1.EtcdLock{} }, "EtcdRestoring"},
		"another namespace appears": {func(o *Observed) { o.OtherNamespaces = []string{"tc-demo-aaaaaaaa"} }, "NamespaceConflict"},
		"another CA":                {func(o *Observed) { o.Credentials[CA] = Credential{Digest: "other"} }, "CredentialsChanged"},
	} {
		t.Run(name, func(t *testing.T) {
			w := servingWorld(1)
			if !tenant.IsTrue(w.step().Status.Conditions, v1alpha1.ReadyCondition) {
				t.Fatalf("not Ready before the change: %+v", w.o.Tenant.Status.Conditions)
			}
			test.change(&w.o)
			for range 2 { // The first status must not make the second one forget.
				p := w.step()
				if c := tenant.FindCondition(p.Status.Conditions, v1alpha1.ReadyCondition); c.Status != "False" || c.Reason != test.reason || len(p.Issue) > 0 {
					t.Fatalf("want Ready=False %s and no new certificate, got\n%s", test.reason, describe(p))
				}
			}
		})
	}
}

func TestAcceptedDataLossEndsTheStall(t *testing.T) {
	w := servingWorld(1)
	w.o.Function.Members[0].Revision = 80
	w.step()
	w.o.EtcdCluster.Annotations[v1alpha1.AcceptDataLossAnnotation] = "c1-500"
	w.o.EtcdCluster.Status.Identity = &v1alpha1.EtcdIdentity{ClusterID: "c1", Revision: 80}
	w.step()
	delete(w.o.EtcdCluster.Annotations, v1alpha1.AcceptDataLossAnnotation)
	if p := w.step(); !tenant.IsTrue(p.Status.Conditions, v1alpha1.ReadyCondition) {
		t.Error(describe(p))
	}
}

func TestBootstrapEndsBeforeTheFirstClient(t *testing.T) {
	w := newWorld()
	w.o.Tenant.Spec.Etcd.Members = 3
	w.run()
	clear(w.o.Deployments)
	w.o.Pods, w.o.Function, w.o.BootstrapExists = w.o.Pods[:3], Function{}, true
	w.o.Pods[0].Since, w.o.Pods[1].Since, w.o.Pods[2].Ready = w.o.Now, w.o.Now, false
	expect := func(step, want string) {
		t.Helper()
		p := w.step()
		_, client := templatesOf(p)[APIServer]
		if got := fmt.Sprintf("record=%t end=%t client=%t", p.Record != nil, p.EndBootstrap, client); got != want {
			t.Errorf("%s: %s, want %s", step, got, want)
		}
	}
	expect("one member is still starting", "record=false end=false client=false")
	w.o.Now = w.o.Now.Add(etcdset.FormationGrace)
	expect("it does not come", "record=false end=true client=false")
	expect("the ConfigMap was not deleted", "record=false end=true client=false")
	w.o.BootstrapExists = false
	expect("it is gone", "record=true end=false client=true")
}
