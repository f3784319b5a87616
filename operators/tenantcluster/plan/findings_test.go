package plan

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func inspectedWorld() *world {
	w := servingWorld(1)
	w.o.EtcdCluster.Status.Conditions = append(w.o.EtcdCluster.Status.Conditions, tenant.ConditionTrue("Ready", "Healthy", ""))
	w.o.Function.Findings.Started = w.o.Now
	w.step()
	return w
}

// expect decides after a time, and checks the summary, such as "Ready" or "Stalled PermissionsLost".
func (w *world) expect(t *testing.T, after time.Duration, summary string) Plan {
	t.Helper()
	w.o.Now = w.o.Now.Add(after)
	p, got := w.step(), "Ready"
	for _, c := range []string{v1alpha1.StalledCondition, v1alpha1.ReconcilingCondition} {
		if tenant.IsTrue(p.Status.Conditions, c) && !tenant.IsTrue(p.Status.Conditions, v1alpha1.ReadyCondition) {
			got = c + " " + tenant.FindCondition(p.Status.Conditions, c).Reason
		}
	}
	if got != summary {
		t.Fatalf("got %s, want %s:\n%s", got, summary, describe(p))
	}
	return p
}

func TestWarningsLeaveATenantReady(t *testing.T) {
	w := inspectedWorld()
	found := &w.o.Function.Findings
	found.CanaryRefused, found.TrustError, found.UnreachableIssuers = "denied", "denied", []string{"https://a"}
	w.o.EtcdCluster.Status.Features = []v1alpha1.EtcdFeature{{Name: "Backup", State: "Failing", Message: "EtcdBackup a"}}
	warnings := []string{"CanaryAdmitted", "RetiredCAsRemoved", "IssuersReachable", "EtcdFeaturesHealthy"}
	p := w.expect(t, time.Hour, "Ready")
	for _, c := range warnings {
		if !tenant.IsFalse(p.Status.Conditions, c) || !tenant.IsTrue(p.Status.Conditions, v1alpha1.AvailableCondition) {
			t.Errorf("%s is not false, or rotations wait", c)
		}
	}
	*found, w.o.EtcdCluster.Status.Features = finding.Set{Started: w.o.Now, TrustCurrent: true}, nil
	p = w.expect(t, 0, "Ready")
	for _, c := range warnings {
		if !tenant.IsTrue(p.Status.Conditions, c) {
			t.Errorf("%s has not recovered", c)
		}
	}
}

func TestFailingWebhookStallsATenantThatServes(t *testing.T) {
	w := inspectedWorld()
	w.o.Function.Findings.PodsBlocked = "a fails"
	w.expect(t, 0, "Reconciling WebhookFailing")
	if p := w.expect(t, webhookGrace, "Stalled WebhookFailing"); !Serving(p.Status.Conditions) {
		t.Error("the tenant's operations are blocked")
	}
	w.o.Function.Findings = finding.Set{Pending: true} // The operator has restarted.
	w.expect(t, time.Second, "Stalled WebhookFailing")
	w.o.Function.Findings = finding.Set{Started: w.o.Now}
	w.expect(t, time.Second, "Ready")

	w.o.Function.Scheduler, w.o.Function.Findings.LeasesBlocked = "old", "b is slow"
	w.expect(t, 0, "Reconciling LeasesBlocked")
	w.expect(t, webhookGrace, "Stalled LeasesBlocked")
}

func TestAPIServersRestartOnceForLostPermissions(t *testing.T) {
	w := inspectedWorld()
	found := &w.o.Function.Findings
	restarts := func(after time.Duration, summary string, want bool) {
		t.Helper()
		r := w.expect(t, after, summary).RestoreRoles
		if r.At.IsZero() == want {
			t.Fatalf("the restart is %+v", r)
		}
		if want {
			found.LastRestart = finding.ParseRestart(r.String())
			for i := range w.o.Pods {
				if w.o.Pods[i].Component == APIServer {
					w.o.Pods[i].Since = w.o.Now.Add(time.Second)
				}
			}
		}
	}
	found.Denied = []string{"kube-scheduler"}
	restarts(0, "Reconciling PermissionsLost", false)
	restarts(time.Second, "Reconciling PermissionsLost", true)
	restarts(time.Minute, "Reconciling PermissionsLost", false) // The finding predates the new pods.
	found.Started, found.DeniedUnconfirmed = w.o.Now, true
	restarts(time.Second, "Reconciling PermissionsLost", false)
	found.DeniedUnconfirmed = false
	restarts(time.Second, "Stalled PermissionsLost", false)
	w.o.Tenant.Annotations = map[string]string{tenant.RequestedAtAnnotation: "1"}
	restarts(time.Second, "Reconciling PermissionsLost", true)
	found.Started, found.Denied = w.o.Now.Add(time.Minute), nil
	restarts(time.Minute, "Ready", false)
	found.Denied = []string{"kube-scheduler"}
	restarts(time.Minute, "Reconciling PermissionsLost", false)
	restarts(time.Second, "Reconciling PermissionsLost", true)
}

func TestAPIServersRestartOnlyAfterAnIntendedEmptyStart(t *testing.T) {
	w := inspectedWorld()
	w.o.Function.Fault, w.o.Function.NoDefaultRoles = "no roles", true
	if w.step(); healthOf(w.o).RestartForRoles().At.IsZero() {
		t.Error("no API server is restarted to recreate the default roles")
	}
	w.o.Function.Members[0].Revision = 1
	if !Decide(w.o, w.c).RestoreRoles.At.IsZero() {
		t.Error("an API server is restarted on lost data")
	}
}

func TestRegeneratedKeyIsMountedUnderANewName(t *testing.T) {
	w, names := servingWorld(1), map[string]bool{}
	released, err := renderOf(w.o, w.c).TemplateAt(APIServer, render.RevisionWorkers)
	if err != nil {
		t.Fatal(err)
	}
	deployed := w.o.Deployments[APIServer]
	deployed.Hash = released.Annotations[HashAnnotation]
	w.o.Deployments[APIServer] = deployed
	for _, key := range []string{"old", "new"} {
		w.o.Rotation.Signers = map[string]map[string][]byte{ServiceAccount: {rotation.PublicKeysFile: []byte(key)}, CA: {"tls.crt": []byte(key)}}
		pods, err := renderOf(w.o, w.c).TemplateAt(ControllerManager, render.LatestRevision)
		if err != nil {
			t.Fatal(err)
		}
		for _, volume := range pods.Spec.Volumes {
			if volume.Name == CA || volume.Name == ServiceAccount {
				names[volume.Secret.SecretName] = true
			}
		}
	}
	if len(names) != 4 {
		t.Errorf("the Secrets are %v", names)
	}
	if pods, _ := template(w.o, w.c, APIServer); pods.Annotations[HashAnnotation] != controlPlaneOf(w.o).DeployedHash(APIServer) {
		t.Error("a running API server is replaced only to mount its key under another name")
	}
}

func TestFailedRolloutIsRevertedBeforeHibernation(t *testing.T) {
	w := inspectedWorld()
	d := w.o.Deployments[APIServer]
	d.LastReady = &corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Image: "ready"}}}}
	w.o.Deployments[APIServer], w.o.Tenant.Spec.Hibernate = d, true
	p := w.step()
	if pods, applied := templatesOf(p)[APIServer]; !applied || pods.Spec.Containers[0].Image != "ready" || len(p.Hibernation.Scale) > 0 {
		t.Errorf("the plan is\n%s", describe(p))
	}
}

func TestQueuedTenantStaysAsleep(t *testing.T) {
	w := inspectedWorld()
	w.o.Pods, w.o.Function, w.o.EtcdCluster.Status.Hibernated = nil, Function{}, true
	for _, component := range Components {
		w.o.Deployments[component] = Deployment{Current: true}
	}
	w.o.Tenant.Spec.Hibernate = true
	w.step()
	w.expect(t, time.Second, "Ready")
	etcdReplicas := func(p Plan) int32 {
		for _, object := range p.Objects {
			if set, is := object.(*appsv1.StatefulSet); is {
				return *set.Spec.Replicas
			}
		}
		return -1
	}
	w.o.Tenant.Spec.Hibernate, w.o.StartQueue = false, StartQueueState{Position: 5, Slots: 1}
	if p := w.expect(t, time.Hour, "Reconciling StartQueued"); etcdReplicas(p) > 0 || !p.Status.Hibernation.StopEtcd || p.Recheck > tenant.DiagnosePeriod {
		t.Errorf("a queued tenant:\n%s", describe(p))
	}
	w.o.StartQueue = StartQueueState{}
	if p := w.expect(t, time.Second, "Reconciling Waking"); etcdReplicas(p) != 1 {
		t.Errorf("a tenant whose turn it is:\n%s", describe(p))
	}
}

func TestOIDCIssuerMustDifferFromTheServiceAccounts(t *testing.T) {
	w := configuredWorld(t, "{}")
	w.configure(t, "authentication: {serviceAccountIssuer: https://a.org, oidc: {issuerURL: https://a.org, clientID: a}}")
	if f := renderOf(w.o, Config{}).ConfigurationFault(APIServer); !strings.Contains(f.Message, "both the OIDC issuer") {
		t.Errorf("got %+v", f)
	}
}
