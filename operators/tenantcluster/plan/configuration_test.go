package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const goodAuditPolicy = "---\n{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}"

// configuredWorld is an initialized tenant whose pods have the templates of its spec.
func configuredWorld(t *testing.T, spec string) *world {
	t.Helper()
	w := newWorld()
	w.configure(t, spec)
	w.run()
	w.o.Tenant.Status.Initialization.ControlPlaneInitialized = true
	w.rollOutAPIServers(t)
	return w
}

func (w *world) configure(t *testing.T, spec string) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(spec), &w.o.Tenant.Spec); err != nil {
		t.Fatal(err)
	}
}

// provideFile stores a content as key k of ConfigMap c.
func (w *world) provideFile(content string) {
	w.o.Configuration.Sources = map[string]FileData{
		"ConfigMap c": {Data: map[string][]byte{"k": []byte(content)}}, "Secret gone": {Unusable: "does not exist"},
	}
}

// rollOutAPIServers gives the Deployment and its pod the planned arguments, and returns them.
func (w *world) rollOutAPIServers(t *testing.T) []string {
	t.Helper()
	p := Decide(w.o, w.c)
	pods, rendered := templatesOf(p)[APIServer]
	if !rendered {
		t.Fatalf("kube-apiserver is not rendered: %s", conditionText(p, v1alpha1.StalledCondition))
	}
	args := pods.Spec.Containers[0].Args
	w.o.Configuration.APIServerArgs = args
	w.o.Configuration.Pods = []ConfiguredPod{{Component: APIServer, Ready: true, Args: args}}
	return args
}

func conditionText(p Plan, conditionType string) string {
	if c := tenant.FindCondition(p.Status.Conditions, conditionType); c != nil {
		return fmt.Sprintf("%s %s: %s", c.Status, c.Reason, c.Message)
	}
	return "absent"
}

func wantCondition(t *testing.T, p Plan, conditionType string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if got := conditionText(p, conditionType); !strings.Contains(got, text) {
			t.Errorf("%s is %q, without %q", conditionType, got, text)
		}
	}
}

func valuesOf(args []string, flag string) string {
	var values []string
	for _, arg := range args {
		if value, found := strings.CutPrefix(arg, "--"+flag+"="); found {
			values = append(values, value)
		}
	}
	return strings.Join(values, " ")
}

// withArgs is a spec with extraArgs, each given as name=value.
func withArgs(component string, args ...string) string {
	var entries []string
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		entries = append(entries, fmt.Sprintf("{name: %q, value: %q}", name, value))
	}
	return fmt.Sprintf("%s: {extraArgs: [%s]}\n", tenant.SpecField[component], strings.Join(entries, ", "))
}

func TestUserFlagsAreMerged(t *testing.T) {
	const issuer = "https://kubernetes.default.svc.cluster.local"
	for _, test := range []struct{ component, args, flag, want string }{
		{APIServer, "enable-admission-plugins=AlwaysPullImages", config.EnablePluginsFlag, "NodeRestriction,AlwaysPullImages"},
		{APIServer, "enable-admission-plugins=", config.EnablePluginsFlag, "NodeRestriction"},
		{APIServer, "disable-admission-plugins=NodeRestriction", config.EnablePluginsFlag, ""},
		{APIServer, "authorization-mode=Webhook", config.AuthorizationFlag, "Node,RBAC,Webhook"},
		{APIServer, "authorization-mode=Webhook,RBAC", config.AuthorizationFlag, "Node,Webhook,RBAC"},
		{APIServer, "api-audiences=one api-audiences=two", "api-audiences", "one,two," + issuer},
		{APIServer, "service-account-issuer=https://a", config.IssuerFlag, issuer + " https://a"},
		{APIServer, "feature-gates=kube:WatchList=true feature-gates=WatchList=false", config.FeatureGatesFlag, "WatchList=false"},
		{APIServer, "oidc-required-claim=a=1,2 oidc-required-claim=b=2", "oidc-required-claim", "a=1,2 b=2"},
		{APIServer, "external-hostname=$(GOMEMLIMIT)$$", "external-hostname", "$$(GOMEMLIMIT)$$$$"},
		{ControllerManager, "controllers=-ttl", "controllers", "-ttl,*,bootstrapsigner,tokencleaner"},
		{ControllerManager, "controllers=-tokencleaner,selinux-warning-controller", "controllers",
			"-tokencleaner,selinux-warning-controller,*,bootstrapsigner"},
		{ControllerManager, "controllers=namespace", "controllers", "namespace,bootstrapsigner,tokencleaner"},
		{Scheduler, "authorization-always-allow-paths=/metrics", "authorization-always-allow-paths", "/healthz,/readyz,/livez,/metrics"},
		{Etcd, "feature-gates=CompactHashCheck=true", config.FeatureGatesFlag, "CompactHashCheck=true,InitialCorruptCheck=true"},
		{Etcd, "feature-gates=InitialCorruptCheck=false", config.FeatureGatesFlag, "CompactHashCheck=true,InitialCorruptCheck=false"},
	} {
		t.Run(test.args, func(t *testing.T) {
			w := configuredWorld(t, withArgs(test.component, strings.Fields(test.args)...))
			p := Decide(w.o, w.c)
			wantCondition(t, p, v1alpha1.StalledCondition, "absent")
			if got := valuesOf(templatesOf(p)[test.component].Spec.Containers[0].Args, test.flag); got != test.want {
				t.Errorf("--%s is %q, want %q", test.flag, got, test.want)
			}
		})
	}
}

func TestBadConfigurationIsStalledAndKeepsThePods(t *testing.T) {
	const (
		source = "{configMap: {name: c, key: k}}"
		authn  = "---\n{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration"
		file   = "files: [{path: /etc/f, configMap: {name: c, key: k}}]"
	)
	api := func(args ...string) string { return withArgs(APIServer, args...) }
	for _, test := range []struct{ component, spec, file, want string }{
		{APIServer, "version: v1.39.0", "", "UnsupportedVersion: spec.version v1.39.0"},
		{APIServer, api("event-ttl=1d"), "", `InvalidExtraArgs: spec.apiServer.extraArgs: --event-ttl has the invalid value "1d"`},
		{APIServer, api("profiling=yes"), "", "use true or false"},
		{APIServer, api("max-requests-inflight=1k"), "", "use a whole number"},
		{APIServer, api("v=1", "v=2"), "", "--v takes one value"},
		{APIServer, api("anonymous-auth=False"), "", "probes are anonymous"},
		{APIServer, api("goaway-chance=0.5"), "", "between 0 and 0.02"},
		{APIServer, api("authorization-mode=AlwaysAllow"), "", "can be added to Node and RBAC"},
		{APIServer, api("audit-log-path=/var/log/audit"), "", "read-only"},
		{APIServer, api("feature-gates=WatchLst=true"), "", "did you mean WatchList?"},
		{APIServer, api("feature-gates=WatchList"), "", "<gate>=true"},
		{APIServer, "version: v1.33.0\n" + api("feature-gates=AtomicFIFO=true"), "", `v1.33.0 has no gate "AtomicFIFO"`},
		{APIServer, api("enable-admission-plugins=AlwaysPullImage"), "", "did you mean AlwaysPullImages?"},
		{Scheduler, withArgs(Scheduler, "bind-address=127.0.0.1"), "", "use 0.0.0.0"},
		{ControllerManager, withArgs(ControllerManager, "node-cidr-mask-size=12"), "", "does not fit the pod range"},
		{ControllerManager, withArgs(ControllerManager, "node-cidr-mask-size-ipv6=64"), "", "does not suit spec.network"},
		{APIServer, api("audit-policy-file=/etc/audit/policy.yaml", "audit-log-path=-"), "",
			`FileMissing: spec.apiServer.extraArgs: --audit-policy-file names the file "/etc/audit/policy.yaml"`},
		{APIServer, api("tls-sni-cert-key=/etc/a.crt,/etc/a.key:a.example"), "", `names the file "/etc/a.crt"`},
		{APIServer, "audit: {policy: {secret: {name: gone, key: k}}}", "", "FileMissing: spec.audit.policy: Secret gone does not exist"},
		{Etcd, "etcd: {files: [{path: /etc/f, configMap: {name: c, key: x}}]}", "", "has no key x; add it, or use one of [k]"},
		{APIServer, "audit: {policy: " + source + "}", "a: b\n c: [", "FileInvalid: spec.audit.policy: key k of ConfigMap c is not a valid YAML or JSON Policy (line 2)"},
		{APIServer, "audit: {policy: " + source + "}", "", "use kind Policy"},
		{APIServer, "audit: {policy: " + source + "}", goodAuditPolicy[4:], "reads it as JSON"},
		{APIServer, "audit: {policy: " + source + "}", strings.Replace(goodAuditPolicy, "Metadata", "All", 1), "rules[0]"},
		{APIServer, "audit: {policy: " + source + "}\n" + api("audit-policy-file=/etc/f"), goodAuditPolicy, "takes one value"},
		{APIServer, "version: v1.33.4\nauthentication: {config: " + source + "}", authn + "}", "use apiserver.config.k8s.io/v1beta1"},
		{APIServer, "authentication: {config: " + source + "}", authn + ", anonymous: {enabled: true, conditions: [{path: /livez}]}}", "would fail the kubelet's probes"},
		{APIServer, "apiServer: {extraArgs: [{name: authorization-config, value: /etc/f}], " + file + "}",
			"---\n{apiVersion: apiserver.config.k8s.io/v1, kind: AuthorizationConfiguration, authorizers: [{type: RBAC}]}", "list the types Node and RBAC"},
		{Scheduler, "scheduler: {extraArgs: [{name: config, value: /etc/f}], " + file + "}",
			"---\n{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration}", "set clientConnection.kubeconfig"},
		{Scheduler, "scheduler: {" + file + "}", strings.Repeat("x", 1<<20+1), "1 MiB"},
		{Scheduler, "scheduler: {files: [{path: /etc/f, configMap: {name: c, key: k}}, {path: /etc/f/g, configMap: {name: c, key: k}}]}", "", "both a file and the directory"},
		{Scheduler, "placement: {nodeSelector: {a b: c}}", "", "InvalidPlacement"},
		{Etcd, "preset: L", "", "QuotaDoesNotFit: etcd's quota of 8Gi (preset L) needs a volume of twice that size"},
	} {
		t.Run(test.want, func(t *testing.T) {
			w := configuredWorld(t, "{}")
			w.configure(t, test.spec)
			w.o.Tenant.Status.Version = w.o.Tenant.Spec.Version // No upgrade holds the version back.
			w.o.Deployments[APIServer] = Deployment{Version: w.o.Tenant.Spec.Version, Ready: 1}
			w.provideFile(test.file)
			p := Decide(w.o, w.c)
			wantCondition(t, p, v1alpha1.StalledCondition, test.want)
			wantCondition(t, p, v1alpha1.AvailableCondition, "True")
			if _, rendered := templatesOf(p)[test.component]; rendered || p.Preflight != nil || p.Restart != nil {
				t.Errorf("%s is changed", test.component)
			}
		})
	}
}

func TestUnknownInputThatMayWorkIsAccepted(t *testing.T) {
	injected := withArgs(APIServer, "oidc-ca-file=/injected/ca.crt")
	for name, test := range map[string]struct{ spec, running string }{
		"a file that a webhook injects": {injected, "--oidc-ca-file=/injected/ca.crt"},
		"a file of a custom image":      {injected + "apiServer: {image: example.org/a}", ""},
		"a gate of a newer patch":       {"version: v1.36.99\n" + withArgs(APIServer, "feature-gates=Backported=true"), ""},
		"a GA gate":                     {withArgs(APIServer, "feature-gates=ConsistentListFromCache=true"), ""},
	} {
		w := newWorld()
		if err := yaml.Unmarshal([]byte(strings.Replace(test.spec, "]}\napiServer: {", "], ", 1)), &w.o.Tenant.Spec); err != nil {
			t.Fatal(err)
		}
		w.o.Configuration.Pods = []ConfiguredPod{{Component: APIServer, Ready: true, Args: []string{test.running}}}
		if wrong := renderOf(w.o, Config{}).ConfigurationFault(APIServer); wrong != (tenant.Fault{}) || len(w.o.Tenant.Spec.APIServer.ExtraArgs) != 1 {
			t.Errorf("%s: %v", name, wrong)
		}
	}
}

func TestChangedFileGetsANewCopy(t *testing.T) {
	w := configuredWorld(t, "{}")
	w.configure(t, "audit: {policy: {configMap: {name: c, key: k}}}")
	w.provideFile(goodAuditPolicy)
	first, before := config.FilesCopy(renderOf(w.o, Config{}).Configuration(APIServer)).Name, hashes(t, w)
	w.o.Configuration.Copies = []FileCopy{{Name: first, Component: APIServer}}
	has := func(objects []metav1.Object, name string) bool {
		return slices.ContainsFunc(objects, func(o metav1.Object) bool { return o.GetName() == name })
	}

	w.provideFile(goodAuditPolicy + "\n")
	second := config.FilesCopy(renderOf(w.o, Config{}).Configuration(APIServer)).Name
	for component, hash := range hashes(t, w) {
		if changed := hash != before[component]; changed != (component == APIServer) {
			t.Errorf("the template of %s changed: %t", component, changed)
		}
	}
	if p := Decide(w.o, w.c); !has(p.Objects, second) || has(p.Objects, first) || !has(p.Unwanted, first) {
		t.Error("an unused copy is not replaced")
	}
	w.o.Configuration.Copies[0].InUse = true
	if has(Decide(w.o, w.c).Unwanted, first) {
		t.Error("a mounted copy is deleted")
	}
	w.o.Configuration.Copies[0].InUse = false // The old pod was evicted while the new one crashes.
	w.o.Deployments[APIServer] = Deployment{Version: "v1.36.3", Replicas: 1, Updated: 1, Total: 1, Current: true}
	if has(Decide(w.o, w.c).Unwanted, first) {
		t.Error("the copy of the old ReplicaSet is deleted during a rollout")
	}
}

func TestIssuerChangesInTwoRollouts(t *testing.T) {
	const builtIn = "https://kubernetes.default.svc.cluster.local"
	w := configuredWorld(t, "{}")
	expect := func(want string) {
		t.Helper()
		if got := valuesOf(w.rollOutAPIServers(t), config.IssuerFlag); got != want {
			t.Fatalf("the issuers are %q, want %q", got, want)
		}
	}
	old := w.o.Configuration.Pods[0]
	w.configure(t, "authentication: {serviceAccountIssuer: https://a}")
	expect(builtIn + " https://a")
	w.o.Configuration.Pods = append(w.o.Configuration.Pods, old)
	wantCondition(t, Decide(w.o, w.c), v1alpha1.RollingOutCondition, "True", "accept the issuer https://a")
	expect(builtIn + " https://a")
	expect("https://a " + builtIn)

	w.configure(t, "authentication: {serviceAccountIssuer: https://b}")
	wantCondition(t, Decide(w.o, w.c), v1alpha1.StalledCondition, "IssuerInUse", "https://a")
	w.configure(t, "authentication: {acceptedIssuers: [https://a]}")
	expect("https://a https://b " + builtIn)
	expect("https://b https://a " + builtIn)
	w.o.Tenant.Spec.Authentication.AcceptedIssuers = nil
	expect("https://b " + builtIn)
}

func TestReleasedTenantWithoutNodeRestrictionIsReported(t *testing.T) {
	w := configuredWorld(t, withArgs(APIServer, "enable-admission-plugins=AlwaysPullImages", "external-hostname=$(X)"))
	released, err := renderOf(w.o, w.c).TemplateAt(APIServer, render.RevisionInitial)
	if err != nil {
		t.Fatal(err)
	}
	d := w.o.Deployments[APIServer]
	d.Hash = released.Annotations[HashAnnotation]
	w.o.Deployments[APIServer] = d
	args := w.rollOutAPIServers(t)
	if valuesOf(args, config.EnablePluginsFlag) != "AlwaysPullImages" || valuesOf(args, "external-hostname") != "$(X)" {
		t.Errorf("the API servers would restart with %v", args)
	}
	p := Decide(w.o, w.c)
	wantCondition(t, p, v1alpha1.NodeRestrictionEnabledCondition, "False Replaced")
	wantCondition(t, p, v1alpha1.ReadyCondition, "True")

	w.o.Tenant.Status = p.Status
	w.configure(t, withArgs(APIServer, "enable-admission-plugins=AlwaysPullImages,NodeRestriction"))
	w.rollOutAPIServers(t)
	wantCondition(t, Decide(w.o, w.c), v1alpha1.NodeRestrictionEnabledCondition, "True")
}

func TestUpdatedPodThatIsNeverReadyStalls(t *testing.T) {
	w := configuredWorld(t, "{}")
	d := w.o.Deployments[APIServer]
	d.Hash = "new"
	w.o.Deployments[APIServer] = d
	w.o.Pods = append(w.o.Pods, Pod{Name: "api-new", Component: APIServer, Hash: "new", Running: true, Since: w.o.Now})
	wantCondition(t, Decide(w.o, w.c), v1alpha1.StalledCondition, "absent")
	w.o.Now = w.o.Now.Add(5 * time.Minute)
	wantCondition(t, Decide(w.o, w.c), v1alpha1.StalledCondition, "NeverReady: api-new")
}

func TestPlacementReachesEveryPod(t *testing.T) {
	w := configuredWorld(t, "{}")
	w.o.Etcd.StartDigest = StartDigest(templatesOf(Decide(w.o, w.c))[Etcd].Spec)
	w.configure(t, `placement: {nodeSelector: {pool: a}, tolerations: [{key: b, operator: Exists}],
  priorityClassName: c, runtimeClassName: d, zoneSpread: Required}`)
	preflight := Decide(w.o, w.c).Preflight
	if preflight == nil || preflight.Pod.Spec.Affinity.NodeAffinity == nil {
		t.Fatalf("etcd would move without a check for a node in a zone: %+v", preflight)
	}
	w.o.Preflights = []Pod{{Name: preflight.Pod.Name, Completed: true}}
	pods := map[string]corev1.PodSpec{"preflight": preflight.Pod.Spec}
	for component, template := range templatesOf(Decide(w.o, w.c)) {
		pods[component] = template.Spec
		zone := template.Spec.TopologySpreadConstraints[1]
		if want := map[bool]int32{true: 3, false: 2}[component == Etcd]; *zone.MinDomains != want {
			t.Errorf("%s needs %d zones, want %d", component, *zone.MinDomains, want)
		}
	}
	for _, name := range append([]string{"preflight"}, Components...) {
		pod := pods[name]
		if pod.NodeSelector["pool"] != "a" || pod.Tolerations[0].Key != "b" || pod.PriorityClassName != "c" || *pod.RuntimeClassName != "d" {
			t.Errorf("%s lacks the placement: %+v", name, pod)
		}
	}
}
