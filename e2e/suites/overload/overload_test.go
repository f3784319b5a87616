// Package overload tests tenants that have an API gateway.
package overload

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

func TestMain(m *testing.M) { scenario.Main(m) }

const (
	protected = "  apiGateway: {}\n"
	stormUser = "system:serviceaccount:default:storm"
	account   = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: storm, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: storm}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: storm, namespace: default}]
`
)

// containers changes when a pod of etcd or the API server is replaced, or one of its containers restarts.
func containers(tc *hosted.Tenant) (all []string) {
	for _, pod := range slices.Concat(tc.Pods(tc.Context(), "etcd"), tc.Pods(tc.Context(), "kube-apiserver")) {
		for _, s := range pod.Status.ContainerStatuses {
			all = append(all, fmt.Sprint(pod.Name, "/", s.Name, " restarts=", s.RestartCount))
		}
	}
	return all
}

// Scale-up is off, so only the gateway can keep the demo's storm from causing an OOM kill.
func TestStormCausesNoOOMKill(t *testing.T) {
	s := scenario.New(t)
	tc := hosted.New(s, "stormy", protected)
	s.Apply(`
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: stormy}
spec: {mode: {up: "Off"}, defaults: {listStorms: {mode: Auto}}}
`)
	tc.ApplyInside(account)
	before := containers(tc)
	if err := load.Fill(t.Context(), tc.Config, load.Etcd, 1000, 50_000); err != nil {
		t.Fatal(err)
	}
	config := tc.As("storm")
	config.UserAgent = "careless/1.0"
	tc.CreateMarker("probe")
	bystander := hosted.Probe(tc)
	lists, err := load.Storm(t.Context(), config, load.EtcdScan, 8)
	if err != nil {
		t.Fatal(err)
	}

	record := awaitVerifiedRule(s)
	t.Logf("%s\n%s\n%d lists served, %d rejected", record.Spec.Reason, record.Status.Message, lists.Answered.Load(), lists.Failed.Load())
	if rule := record.Spec.Rule; rule.Action != v1alpha1.ActionLimit || !slices.Equal(rule.Users, []string{stormUser}) {
		t.Errorf("the rule is %+v", rule)
	}
	if lists.Answered.Load() == 0 || lists.Failed.Load() == 0 {
		t.Error("the storm should be slowed down, and not cut off")
	}
	for _, command := range []string{"top clients stormy -o wide", "explain stormy"} {
		out, err := hosted.Metapilot(t.Context(), s, strings.Fields(command)...)
		if err != nil || !strings.Contains(out, stormUser) || !strings.Contains(out, record.Spec.Rule.Name) {
			t.Errorf("metapilot %s does not name the client and the rule: %v\n%s", command, err, out)
		}
	}
	mustLimitOnlyTheStorm(t, tc, record.Spec.DecidedAt.Time)
	bystander.MustHaveSeenNoFailure(10)
	if after := containers(tc); !slices.Equal(before, after) {
		t.Errorf("containers were restarted:\n%q\n%q", before, after)
	}
}

// Other clients are judged 30 to 90 seconds after a rule. By then the bystander has much of the request time.
func mustLimitOnlyTheStorm(t *testing.T, tc *hosted.Tenant, decided time.Time) {
	t.Helper()
	time.Sleep(time.Until(decided.Add(90 * time.Second)))
	if users := tc.Get("{.spec.apiGateway.automaticRules[*].users[*]}"); users != stormUser {
		t.Errorf("the rules limit %q, want only the storm", users)
	}
}

func awaitVerifiedRule(s *scenario.Scenario) (record v1alpha1.ScalingRecord) {
	s.Eventually("a rule is applied and its effect is recorded", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "scalingrecords", "-l", v1alpha1.ComponentLabel+"="+v1alpha1.APIGatewayComponent, "-o", "json")
		var list v1alpha1.ScalingRecordList
		if err != nil || json.Unmarshal([]byte(out), &list) != nil {
			return false, fmt.Sprint("no records: ", err)
		}
		i := slices.IndexFunc(list.Items, func(r v1alpha1.ScalingRecord) bool { return r.Spec.Rule != nil })
		if i < 0 {
			return false, "no record has a rule"
		}
		record = list.Items[i]
		return record.Status.Phase == v1alpha1.PhaseVerified, fmt.Sprint(record.Status.Phase, ": ", record.Status.Message)
	})
	return record
}

func TestRulesArriveWhileTheTenantIsDown(t *testing.T) {
	s := scenario.New(t)
	tc := hosted.New(s, "down", protected)
	tc.ApplyInside(`
apiVersion: v1
kind: ConfigMap
metadata: {name: tke-request-match-config, namespace: kube-system}
data: {readcache: '{"rules":[{"resource":"pods"}]}', skiplimit: '{"rules":[{"resource":"Pods"}]}'}
`)
	s.Eventually("the ConfigMap applies, and its error is in the status", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := tc.API.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
		metrics, _ := tc.API.RESTClient().Get().AbsPath("/metrics").DoRaw(ctx)
		const counter = "\nlist_reset_resource_version_zero_events_total "
		errors := tc.Get("{.status.apiGateway.errors}")
		return strings.Contains(string(metrics), counter) && !strings.Contains(string(metrics), counter+"0\n") &&
			strings.Contains(errors, "skiplimit: rules[0]"), fmt.Sprint(errors, err)
	})

	// A quota without room for pods keeps etcd from coming back.
	s.ApplyIn(tc.Home, "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: none}\nspec: {hard: {pods: 0}}")
	pod := tc.Pods(t.Context(), "kube-apiserver")[0]
	tc.Kill(tc.Pods(t.Context(), "etcd")...)
	s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p",
		`{"spec":{"apiGateway":{"rules":[{"name":"manual","action":"Limit","resource":"events","maxInFlight":1}]}}}`)
	s.Eventually("the gateway has the rule", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := hosted.Metapilot(ctx, s, "top", "clients", tc.Name)
		return err == nil && strings.Contains(out, "rules/manual"), fmt.Sprint(out, err)
	})
	if tc.Ready(t.Context(), "etcd") > 0 || tc.Pods(t.Context(), "kube-apiserver")[0].UID != pod.UID {
		t.Error("etcd came back, or the API server pod was replaced")
	}
}

func TestWorkerAndClientsUseTheGateway(t *testing.T) {
	c := joined.New(scenario.NewOwn(t), component.DefaultVersion, protected)
	c.Deploy()
	c.MustWork() // logs, exec and a webhook
	c.ApplyInside(account)

	impersonating := rest.CopyConfig(c.Config)
	impersonating.Impersonate.UserName = "carol"
	for want, config := range map[string]*rest.Config{"metapilot:admin": c.Config, stormUser: c.As("storm"), "carol": impersonating} {
		review, err := kubernetes.NewForConfigOrDie(config).AuthenticationV1().SelfSubjectReviews().
			Create(t.Context(), &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
		if err != nil || review.Status.UserInfo.Username != want {
			t.Errorf("want user %s, got %v, %v", want, review, err)
		}
	}
	err := kubernetes.NewForConfigOrDie(rest.AnonymousClientConfig(c.Config)).CoreV1().RESTClient().Get().Resource("secrets").
		SetHeader("X-Remote-User", "root").SetHeader("X-Remote-Group", "system:masters").Do(t.Context()).Error()
	if !apierrors.IsForbidden(err) {
		t.Errorf("an anonymous client with identity headers got %v", err)
	}

	configMaps := c.API.CoreV1().ConfigMaps("default")
	watch, err := configMaps.Watch(t.Context(), metav1.ListOptions{FieldSelector: "metadata.name=watched", TimeoutSeconds: new(int64(120))})
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Stop()
	_, err = configMaps.Create(t.Context(), &corev1.ConfigMap{Name: "watched"}, metav1.CreateOptions{})
	if event := <-watch.ResultChan(); event.Type != "ADDED" {
		t.Errorf("the watch delivered %v; the create returned %v", event, err)
	}
}
