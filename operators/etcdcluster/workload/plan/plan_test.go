package plan

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/versions"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

var (
	now    = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	config = Config{Images: tenantplan.Images{Repository: "registry.k8s.io"}}
	valid  = Certificate{NotBefore: now, NotAfter: now.Add(leafValidity)}
)

func empty() Observed {
	return Observed{Now: now, Certificates: map[string]Certificate{}, Cluster: &v1alpha1.EtcdCluster{
		Namespace: "apps", Name: "db",
		Spec: v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{Version: "v3.6.8", Members: 3}},
	}}
}

func applied[T metav1.Object](p Plan) (found T) {
	for _, o := range p.Apply {
		if typed, ok := o.(T); ok {
			return typed
		}
	}
	return found
}

// running returns a healthy cluster whose leader is db-0.
func running(version string) Observed {
	o := empty()
	o.Cluster.Spec.Managed.Version = version
	o.Cluster.Status.Identity, o.Cluster.Status.Replicas = &v1alpha1.EtcdIdentity{ID: "id"}, new(int32(3))
	for _, name := range []string{"db-client-ca", "db-peer-ca", "db-server", "db-peer", "db-client"} {
		o.Certificates[name] = valid
	}
	deploy(&o)
	o.Members = map[string]Member{}
	for i := range int32(3) {
		name := Names(o.Cluster).PodName(i)
		o.Pods = append(o.Pods, etcdset.Pod{Name: name, Hash: deployedHash(o), Ready: true, Running: true, Since: now})
		o.Claims, o.Members[name] = append(o.Claims, i), Member{Healthy: true, Leader: i == 0}
	}
	deploy(&o)
	return o
}

// passPreflight decides after the preflight pod, if one is needed, has succeeded.
func passPreflight(o Observed, c Config) Plan {
	if o.Preflight = applied[*corev1.Pod](Decide(o, c)); o.Preflight != nil {
		o.Preflight.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	}
	return Decide(o, c)
}

func deploy(o *Observed) { o.StatefulSet = applied[*appsv1.StatefulSet](passPreflight(*o, config)) }

func TestMembersKeepTheirTemplateUntilThePreflightPasses(t *testing.T) {
	for name, change := range map[string]func(*v1alpha1.ManagedEtcd){
		"flag":    func(m *v1alpha1.ManagedEtcd) { m.ExtraArgs = []v1alpha1.Arg{{Name: "max-txn-ops", Value: "many"}} },
		"version": func(m *v1alpha1.ManagedEtcd) { m.Version = "v3.6.14" },
		"placement": func(m *v1alpha1.ManagedEtcd) {
			m.Placement = &v1alpha1.Placement{NodeSelector: map[string]string{"a": "b"}}
		},
	} {
		o := running("v3.6.8")
		change(o.Cluster.Spec.Managed)
		changed := func(p Plan) bool {
			return !reflect.DeepEqual(applied[*appsv1.StatefulSet](p).Spec.Template.Spec, o.StatefulSet.Spec.Template.Spec)
		}
		if !changed(passPreflight(o, config)) {
			t.Errorf("%s: not deployed after the preflight", name)
		}
		o.Preflight = applied[*corev1.Pod](Decide(o, config))
		o.Preflight.CreationTimestamp = metav1.NewTime(now.Add(-5 * time.Minute))
		if p := Decide(o, config); changed(p) || p.Restart.Restart != "" || p.Condition.Reason != v1alpha1.PreflightFailedReason {
			t.Errorf("%s: got %+v and %+v after a failed preflight", name, p.Condition, p.Restart)
		}
	}
}

func TestAnyEvidenceOfEarlierDataPreventsANewCluster(t *testing.T) {
	set := running("v3.6.8").StatefulSet
	evidence := []func(*Observed){
		func(o *Observed) { o.Cluster.Status.Identity = &v1alpha1.EtcdIdentity{} },
		func(o *Observed) { o.Cluster.Status.Lock = &v1alpha1.EtcdLock{} },
		func(o *Observed) { o.Cluster.Spec.Managed.InitialData = v1alpha1.InitialDataRestore },
		func(o *Observed) { o.Backup = "nightly" },
		func(o *Observed) { o.Claims = []int32{2} },
		func(o *Observed) { o.Pods = []etcdset.Pod{{Name: "db-1"}} },
		func(o *Observed) { o.StatefulSet = set },
		func(o *Observed) { o.Certificates["db-client-ca"] = valid },
		func(o *Observed) { o.Certificates["db-peer-ca"] = valid },
		func(o *Observed) { o.Certificates["db-server"] = valid },
		func(o *Observed) { o.Certificates["db-client"] = valid },
	}
	for survivors := range 1 << len(evidence) {
		o := empty()
		for i, add := range evidence {
			if survivors&(1<<i) != 0 {
				add(&o)
			}
		}
		p := Decide(o, config)
		newCA := slices.ContainsFunc(p.Issue, func(i Issue) bool { return i.Signer == "" })
		if newCA != (survivors == 0) || applied[*corev1.ConfigMap](p) != nil {
			t.Fatalf("evidence %011b: new CA %t, bootstrap %v", survivors, newCA, applied[*corev1.ConfigMap](p))
		}
	}
}

func TestClientsGetACertificateOnlyAfterTheBootstrapHasEnded(t *testing.T) {
	issuesClient := func(p Plan) bool {
		return slices.ContainsFunc(p.Issue, func(i Issue) bool { return i.Secret == "db-client" })
	}
	o, marked := empty(), valid
	marked.Uninitialized = true
	o.Certificates = map[string]Certificate{"db-client-ca": marked, "db-peer-ca": marked}
	if p := Decide(o, config); applied[*corev1.ConfigMap](p) == nil || issuesClient(p) {
		t.Fatalf("a new cluster: %+v", p)
	}
	deploy(&o)
	o.Bootstrap, o.Pods = true, running("v3.6.8").Pods
	p := Decide(o, config)
	if applied[*corev1.ConfigMap](p) != nil || len(p.MarkInitialized) != 2 || len(p.Remove) != 1 || issuesClient(p) {
		t.Fatalf("a formed cluster: %+v", p)
	}
	if o.Bootstrap = false; !issuesClient(Decide(o, config)) {
		t.Error("no client certificate after the bootstrap")
	}
}

func TestRestartOrder(t *testing.T) {
	waitsFor := func(operation string) disruption.Step {
		return disruption.Step{Wait: "waiting for the " + operation + " to end"}
	}
	for name, tc := range map[string]struct {
		change func(*Observed)
		want   disruption.Step
	}{
		"followers first": {func(*Observed) {}, disruption.Step{Restart: "db-1"}},
		"leader last": {
			func(o *Observed) { o.Pods[1].Hash, o.Pods[2].Hash = deployedHash(*o), deployedHash(*o) },
			disruption.Step{Restart: "db-0", MoveLeader: true},
		},
		"previous member has not caught up": {
			func(o *Observed) { o.Pods[1].Hash, o.Members["db-1"] = deployedHash(*o), Member{} },
			disruption.Step{Wait: "waiting for db-1 to be healthy before db-2 is restarted"},
		},
		"locked": {
			func(o *Observed) { o.Cluster.Status.Lock = &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "r"} },
			disruption.Step{Wait: "waiting for EtcdRestore r to end"},
		},
		"admission refuses": {func(o *Observed) { o.Refusal = "exceeded quota" }, disruption.Step{}},
		"template unseen":   {func(o *Observed) { o.StatefulSet.Generation++ }, disruption.Step{}},
		"scaling":           {func(o *Observed) { o.Cluster.Spec.Managed.Members = 5 }, waitsFor("membership change of EtcdCluster db")},
		"its claim is being deleted": {
			func(o *Observed) { o.DeletedClaims = []string{"db-1"} },
			disruption.Step{Wait: "keeping db-1, because its volume is being deleted"},
		},
		"defragmenting": {func(o *Observed) {
			o.Cluster.Status.Disruption = v1alpha1.DefragmentingReason
		}, waitsFor("defragmentation of EtcdCluster db")},
		"broken member while scaling": {func(o *Observed) {
			o.Cluster.Spec.Managed.Members, o.Pods[2].Ready, o.Pods[2].Running = 5, false, false
		}, disruption.Step{Restart: "db-2"}},
	} {
		o := running("v3.6.8")
		o.Cluster.Spec.Managed.Version = "v3.6.14"
		deploy(&o)
		tc.change(&o)
		if got := Decide(o, config).Restart; got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestVersionChanges(t *testing.T) {
	for _, tc := range []struct{ from, to, reason, image string }{
		{"v3.6.8", "v3.6.8", UpToDateReason, "3.6.8"},
		{"v3.6.8", "v3.6.5", RollingOutReason, "3.6.5"},
		{"v3.5.32", "v3.6.8", RollingOutReason, "3.6.8"},
		{"v3.6.8", "v3.5.32", UnsupportedVersionChangeReason, "3.6.8"},
		{"v3.6.8", "v3.7.4", UnsupportedVersionChangeReason, "3.6.8"},
		{"v3.6.11", "v3.7.4", RollingOutReason, "3.7.4"},
		{"v3.7.4", "v3.6.14", UnsupportedVersionChangeReason, "3.7.4"},
		{"v3.5.32", "v3.7.0", UnsupportedVersionChangeReason, "3.5.32"},
	} {
		o := running(tc.from)
		o.Cluster.Spec.Managed.Version = tc.to
		p := passPreflight(o, config)
		etcd := applied[*appsv1.StatefulSet](p).Spec.Template.Spec.Containers[0]
		if p.Condition.Reason != tc.reason || etcd.Image != "registry.k8s.io/etcd:"+tc.image+"-0" {
			t.Errorf("%s to %s: got %s with image %s", tc.from, tc.to, p.Condition.Reason, etcd.Image)
		}
		if gates := slices.Contains(etcd.Args, "--feature-gates=CompactHashCheck=true,InitialCorruptCheck=true"); gates != (versions.Minor(tc.image) >= 6) {
			t.Errorf("etcd %s gets %v", tc.image, etcd.Args)
		}
	}
}

func TestQuotaIsNotLoweredBelowTheData(t *testing.T) {
	const gibibyte = 1 << 30
	quota := func(value string) []v1alpha1.Arg {
		if value == "" {
			return nil
		}
		return []v1alpha1.Arg{{Name: "quota-backend-bytes", Value: value}}
	}
	for _, tc := range []struct {
		from, to string
		data     int64
		reason   string
	}{
		{"8589934592", "4294967296", 3 * gibibyte, RollingOutReason},
		{"8589934592", "3300000000", 3 * gibibyte, v1alpha1.QuotaDoesNotFitReason}, // The next writes would reach it.
		{"8589934592", "0x80000000", 3 * gibibyte, v1alpha1.QuotaDoesNotFitReason},
		{"8589934592", "", 3 * gibibyte, v1alpha1.QuotaDoesNotFitReason},
		{"8589934592", "0", 3 * gibibyte, v1alpha1.QuotaDoesNotFitReason},
		{"8589934592", "-1", 3 * gibibyte, RollingOutReason},
		{"-1", "4294967296", 5 * gibibyte, v1alpha1.QuotaDoesNotFitReason},
		{"1073741824", "", 3 * gibibyte, RollingOutReason}, // It is raised, if not enough.
	} {
		o := running("v3.6.8")
		o.Cluster.Spec.Managed.ExtraArgs = quota(tc.from)
		deploy(&o)
		for i := range o.Pods {
			o.Pods[i].Hash = deployedHash(o)
		}
		o.Cluster.Spec.Managed.ExtraArgs, o.Cluster.Status.Members = quota(tc.to), []v1alpha1.EtcdMember{{Name: "db-0", DBSizeBytes: tc.data}}
		p := passPreflight(o, config)
		kept := applied[*appsv1.StatefulSet](p).Spec.Template.Annotations[etcdset.HashAnnotation] == deployedHash(o)
		if p.Condition.Reason != tc.reason || kept != (tc.reason != RollingOutReason) {
			t.Errorf("from %q to %q: got %+v, and the template is kept: %t", tc.from, tc.to, p.Condition, kept)
		}
	}
}

func TestReplicasFollowTheMembershipControllerDespiteProblems(t *testing.T) {
	o := running("v3.6.8")
	o.Cluster.Spec.Managed.ExtraArgs = []v1alpha1.Arg{{Name: "data-dir", Value: "/x"}}
	o.Cluster.Status.Replicas = new(int32(0))
	delete(o.Certificates, "db-peer-ca")
	s := applied[*appsv1.StatefulSet](Decide(o, config))
	if *s.Spec.Replicas != 0 || slices.Contains(s.Spec.Template.Spec.Containers[0].Args, "--data-dir=/x") {
		t.Errorf("got %+v", s.Spec)
	}
}

func TestOperatorSettingsReachThePods(t *testing.T) {
	o, c, source := running("v3.6.8"), config, types.NamespacedName{Namespace: "system", Name: "registry"}
	c.PullSecrets, c.OmitUserIDs = []types.NamespacedName{source}, true
	o.PullSecrets = map[types.NamespacedName]*corev1.Secret{source: {Type: corev1.SecretTypeOpaque}}
	if p := Decide(o, c); applied[*corev1.Secret](p) != nil || !strings.Contains(p.Condition.Message, "system/registry") {
		t.Errorf("a Secret without registry credentials: %+v", p.Condition)
	}
	o.PullSecrets[source].Type = corev1.SecretTypeDockerConfigJson
	p := passPreflight(o, c)
	pod := applied[*appsv1.StatefulSet](p).Spec.Template.Spec
	if pod.ImagePullSecrets[0].Name != applied[*corev1.Secret](p).Name || pod.SecurityContext.RunAsUser != nil {
		t.Errorf("got %+v", pod)
	}
}

func TestStoppedClusterWaitsForClaimsThatAreBeingRestored(t *testing.T) {
	for _, tc := range []struct {
		claims   []int32
		age      time.Duration
		replicas int32
		reason   string
	}{
		{nil, time.Hour, 0, v1alpha1.DataLostReason},
		{[]int32{0}, time.Second, 0, ProgressingReason},
		{[]int32{0, 1}, time.Minute, 3, ProgressingReason},
		{[]int32{0, 1, 2}, time.Second, 3, ProgressingReason},
	} {
		o := running("v3.6.8")
		o.StatefulSet, o.Pods, o.Claims, o.ClaimTimes[0] = nil, nil, tc.claims, now.Add(-tc.age)
		p := Decide(o, config)
		if got := *applied[*appsv1.StatefulSet](p).Spec.Replicas; got != tc.replicas || p.Condition.Reason != tc.reason {
			t.Errorf("%+v: got %d replicas and %+v", tc, got, p.Condition)
		}
	}
}

// Another hash would restart the members when Metapilot is upgraded.
func TestReleasedTemplatesKeepTheirHashes(t *testing.T) {
	var got []string
	for _, version := range []string{"v3.5.32", "v3.6.14", "v3.7.1"} {
		o := empty()
		o.Cluster.Spec.Managed.Version = version
		o.Cluster.Spec.Managed.ExtraArgs = []v1alpha1.Arg{{Name: "snapshot-count", Value: "5000"}, {Name: "cors", Value: "$(A)"}}
		for _, r := range []revision{revisionInitial, revisionIntegrity} {
			template, _ := templateAt(o, config, r)
			got = append(got, template.Annotations[etcdset.HashAnnotation])
		}
	}
	const want = "bd241928dd9d1c50 e76d2f056c234a74 34334050f3316238 0fde3ca5809b1bf4 ae2afbef0a4c8409 6b75f63c296600de"
	if strings.Join(got, " ") != want {
		t.Errorf("got %v, want [%s]", got, want)
	}
}

func TestConfigMapsOfTheEnvironmentAreMounted(t *testing.T) {
	template, _ := podTemplate(empty(), config)
	c, mounted := template.Spec.Containers[0], map[string]bool{}
	for _, volume := range template.Spec.Volumes {
		if source := volume.ConfigMap; source != nil && *source.Optional {
			mounted[source.Name] = slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == volume.Name })
		}
	}
	for _, source := range c.EnvFrom {
		if !mounted[source.ConfigMapRef.Name] {
			t.Errorf("the kubelet would drop ConfigMap %s from its cache", source.ConfigMapRef.Name)
		}
	}
}

func deployedHash(o Observed) string { return etcdset.ReadDeployed(o.StatefulSet).Hash }
