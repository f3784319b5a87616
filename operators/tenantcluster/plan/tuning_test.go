package plan

import (
	"slices"
	"strconv"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
)

// tunedWorld is a running tenant with a spec, and its pod templates.
func tunedWorld(t *testing.T, spec string) (*world, map[string]corev1.PodTemplateSpec) {
	t.Helper()
	w := newWorld()
	w.c.APIGatewayImage = "example.org/api-gateway:1"
	w.configure(t, spec)
	w.run()
	all := templatesOf(Decide(w.o, w.c))
	if len(all) < len(Components) {
		t.Fatalf("only %d components are rendered", len(all))
	}
	return w, all
}

// environmentOf resolves the variables of a pod's first container.
func environmentOf(t *testing.T, w *world, pods corev1.PodTemplateSpec) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, e := range pods.Spec.Containers[0].Env {
		if _, duplicate := all[e.Name]; duplicate {
			t.Errorf("%s is set twice", e.Name)
		}
		all[e.Name] = e.Value
		if e.ValueFrom != nil && e.ValueFrom.ConfigMapKeyRef != nil {
			all[e.Name] = Sizing(w.o.Tenant).Data[e.ValueFrom.ConfigMapKeyRef.Key]
		}
	}
	return all
}

func TestOnlyStartupProbesAreFast(t *testing.T) {
	_, all := tunedWorld(t, "{apiGateway: {}, workers: {konnectivity: {}}}")
	for _, pods := range all {
		for _, c := range slices.Concat(pods.Spec.Containers, pods.Spec.InitContainers) {
			if c.Name != TunnelServer && c.StartupProbe.PeriodSeconds != 1 {
				t.Errorf("%s starts with %v", c.Name, c.StartupProbe)
			}
			live := c.LivenessProbe
			if c.ReadinessProbe.PeriodSeconds < 4 || live.PeriodSeconds < 20 || live.PeriodSeconds*live.FailureThreshold != 60 {
				t.Errorf("%s runs with %v and %v", c.Name, c.ReadinessProbe, live)
			}
		}
	}
}

func TestStandbyLeadsWithinAMinute(t *testing.T) {
	w, all := tunedWorld(t, "{}")
	for _, component := range []string{ControllerManager, Scheduler} {
		flags, env := config.ParseArgs(all[component].Spec.Containers[0].Args), environmentOf(t, w, all[component])
		parse := func(text string) time.Duration {
			d, err := time.ParseDuration(text)
			if err != nil {
				t.Fatal(err)
			}
			return d
		}
		lease, retry := parse(flags.Last("leader-elect-lease-duration")), parse(flags.Last("leader-elect-retry-period"))
		reconnect := parse(env["HTTP2_READ_IDLE_TIMEOUT_SECONDS"]+"s") + parse(env["HTTP2_PING_TIMEOUT_SECONDS"]+"s")
		if worst := reconnect + lease + 2*retry*22/10; worst >= time.Minute {
			t.Errorf("%s may fail over after %s", component, worst)
		}
		if stops := retry + parse(flags.Last("leader-elect-renew-deadline")); stops >= lease {
			t.Errorf("%s may lead for %s after renewing a Lease of %s", component, stops, lease)
		}
	}
}

func TestUsersLeaseTimingIsNotMixedWithOurs(t *testing.T) {
	_, all := tunedWorld(t, "scheduler: {extraArgs: [{name: leader-elect-lease-duration, value: 12s}]}")
	flags := config.ParseArgs(all[Scheduler].Spec.Containers[0].Args)
	if flags.Last("leader-elect-lease-duration") != "12s" || flags.Last("leader-elect-renew-deadline") != "" || flags.Last("tls-cert-file") == "" {
		t.Errorf("the scheduler gets %v", flags)
	}
}

func TestGoRuntimeFollowsTheSize(t *testing.T) {
	const grown = "sizing: {apiServer: {resources: {requests: {cpu: 1600m}}}}"
	for _, test := range []struct {
		spec, gc string
		procs    int
	}{
		{"{}", "50", 2},
		{grown, "50", 7},
		{"{preset: M, etcd: {dedicated: [], storage: {size: 16Gi}}, sizing: {apiServer: {resources: {requests: {cpu: 50m}}}}}", "", 4},
		{`apiServer: {env: [{name: GOMAXPROCS, value: "9"}, {name: GOGC, value: "200"}]}`, "200", 9},
	} {
		w, all := tunedWorld(t, test.spec)
		if env := environmentOf(t, w, all[APIServer]); env["GOGC"] != test.gc || env["GOMAXPROCS"] != strconv.Itoa(test.procs) {
			t.Errorf("%s: got %v", test.spec, env)
		}
	}
	_, before := tunedWorld(t, "{}")
	if _, after := tunedWorld(t, grown); before[APIServer].Annotations[HashAnnotation] != after[APIServer].Annotations[HashAnnotation] {
		t.Error("a larger CPU request replaces the pods")
	}
}

func TestUserTuningReachesReleasedTenants(t *testing.T) {
	for component, field := range map[string]string{
		Etcd: "etcd", APIServer: "apiServer", ControllerManager: "controllerManager", Scheduler: "scheduler",
	} {
		w, released := releasedWorld(t, "minimal")
		w.configure(t, field+`: {env: [{name: NO_PROXY, value: "$(POD_NAME)"}], probes: {readiness: {periodSeconds: 7}}}`)
		for _, other := range Components {
			pods, err := template(w.o, w.c, other)
			changed := pods.Annotations[HashAnnotation] != released[other].Annotations[HashAnnotation]
			if err != nil || changed != (other == component) {
				t.Fatalf("spec.%s: %s changed: %t, %v", field, other, changed, err)
			}
			env, probe := environmentOf(t, w, pods), pods.Spec.Containers[0].ReadinessProbe
			if changed && (env["NO_PROXY"] != "$$(POD_NAME)" || probe.PeriodSeconds != 7 || probe.TimeoutSeconds != probeTimeout) {
				t.Errorf("%s has %v and %v", other, env, probe)
			}
		}
	}
}

func TestStatelessPodsLeaveALostNode(t *testing.T) {
	for spec, want := range map[string]int{
		"{}": 2,
		"placement: {tolerations: [{operator: Exists, effect: NoSchedule}]}":                  2,
		"placement: {tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists}]}": 1,
		"placement: {tolerations: [{operator: Exists}]}":                                      0,
	} {
		_, all := tunedWorld(t, spec)
		for component, pods := range all {
			short := slices.DeleteFunc(pods.Spec.Tolerations, func(t corev1.Toleration) bool { return t.TolerationSeconds == nil })
			if component == Etcd && len(short) != 0 || component != Etcd && len(short) != want {
				t.Errorf("%s: %s has %v", spec, component, short)
			}
		}
	}
}

// The hashes are those of a default tenant, as the third release rendered it.
func TestUpgradeKeepsTemplatesOfTheThirdRelease(t *testing.T) {
	for component, released := range map[string]string{
		Etcd: "33ae41627ec59e17", APIServer: "f4732a5bb9890e02", ControllerManager: "3e0d2de9b693575c", Scheduler: "919d89edf62a03e7",
	} {
		w, _ := tunedWorld(t, "{}")
		d := w.o.Deployments[component]
		d.Hash = released
		w.o.Deployments[component], w.o.EtcdHash = d, released
		if pods, err := template(w.o, w.c, component); err != nil || pods.Annotations[HashAnnotation] != released {
			t.Errorf("%s would be restarted: %v", component, err)
		}
	}
}
