package upgradecheck

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func created[T any](t *testing.T, create func(context.Context, T, metav1.CreateOptions) (T, error), object T) {
	t.Helper()
	if _, err := create(t.Context(), object, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

func hookFor(name, resource string, policy admissionregistrationv1.FailurePolicyType, at admissionregistrationv1.WebhookClientConfig) admissionregistrationv1.ValidatingWebhook {
	return admissionregistrationv1.ValidatingWebhook{
		Name: name + ".example.org", FailurePolicy: &policy, ClientConfig: at, AdmissionReviewVersions: []string{"v1"},
		SideEffects: new(admissionregistrationv1.SideEffectClassNone),
		Rules: []admissionregistrationv1.RuleWithOperations{{
			Operations: []admissionregistrationv1.OperationType{admissionregistrationv1.Create},
			APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{resource},
		}},
	}
}

// breakWebhooks registers webhooks that do not answer, and has the API server call the one with a URL.
func breakWebhooks(t *testing.T, api kubernetes.Interface) {
	untrusted := httptest.NewTLSServer(nil)
	t.Cleanup(untrusted.Close)
	service := func(name string) admissionregistrationv1.WebhookClientConfig {
		return admissionregistrationv1.WebhookClientConfig{Service: &admissionregistrationv1.ServiceReference{Namespace: "default", Name: name}}
	}
	created(t, api.CoreV1().Services("default").Create, &corev1.Service{
		Name: "empty",
		Spec: corev1.ServiceSpec{Selector: map[string]string{"app": "none"}, Ports: []corev1.ServicePort{{Port: 443}}},
	})
	created(t, api.AdmissionregistrationV1().ValidatingWebhookConfigurations().Create, &admissionregistrationv1.ValidatingWebhookConfiguration{
		Name: "hooks",
		Webhooks: []admissionregistrationv1.ValidatingWebhook{
			hookFor("gone", "pods", admissionregistrationv1.Fail, service("gone")), hookFor("empty", "pods", admissionregistrationv1.Fail, service("empty")),
			hookFor("open", "pods", admissionregistrationv1.Ignore, service("gone")),
			hookFor("url", "secrets", admissionregistrationv1.Fail, admissionregistrationv1.WebhookClientConfig{URL: &untrusted.URL}),
			hookFor("unused", "pods", admissionregistrationv1.Fail, admissionregistrationv1.WebhookClientConfig{URL: &untrusted.URL}),
		},
	})
	err := wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, 2*time.Minute, true, func(ctx context.Context) (bool, error) {
		secret := &corev1.Secret{GenerateName: "s"}
		_, refusal := api.CoreV1().Secrets("default").Create(ctx, secret, metav1.CreateOptions{})
		return refusal != nil, nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestChecksOnAnAPIServer(t *testing.T) {
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"runtime-config": "networking.k8s.io/v1beta1=true"}})
	api := kubernetes.NewForConfigOrDie(env.Config)
	run := func(from, to string) map[v1alpha1.UpgradeCheck]string {
		all := map[v1alpha1.UpgradeCheck]string{}
		for _, b := range Run(t.Context(), []kubernetes.Interface{api}, from, to) {
			all[b.Name] = b.Message
		}
		return all
	}
	if got := run("v1.35.4", "v1.36.3"); len(got) > 0 {
		t.Fatalf("findings in an empty cluster: %v", got)
	}
	for name, kubelet := range map[string]string{"old": "v1.33.9", "oldest-allowed": "v1.34.0-eks-1", "new": "v1.38.0", "none": ""} {
		created(t, api.CoreV1().Nodes().Create, &corev1.Node{
			Name: name, Status: corev1.NodeStatus{NodeInfo: corev1.NodeSystemInfo{KubeletVersion: kubelet}},
		})
	}
	if _, err := api.NetworkingV1beta1().ServiceCIDRs().List(t.Context(), metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	breakWebhooks(t, api)
	got := run("v1.36.3", "v1.37.0")
	for name, want := range map[v1alpha1.UpgradeCheck]string{
		v1alpha1.CheckNodeSkew:    "node new runs v1.38.0, node old runs v1.33.9; ",
		v1alpha1.CheckRemovedAPIs: "networking.k8s.io/v1beta1 servicecidrs was requested and is removed in 1.37; ",
		v1alpha1.CheckWebhooks: "webhook empty.example.org fails closed and its Service default/empty has no ready endpoint on that port, " +
			"webhook gone.example.org fails closed and its Service default/gone does not exist, " +
			"webhook url.example.org fails closed and has answered none of the API servers' calls; ",
	} {
		if !strings.HasPrefix(got[name], want) {
			t.Errorf("%s = %q, want %q", name, got[name], want)
		}
	}
	if got := run("v1.36.3", "v1.36.4"); len(got) != 1 || got[v1alpha1.CheckWebhooks] == "" {
		t.Errorf("findings for a patch release: %v", got)
	}
	checkWithoutMetrics(t, api, env.Config)
}

// Only the metrics show whether a webhook with a URL answers.
func checkWithoutMetrics(t *testing.T, api kubernetes.Interface, config *rest.Config) {
	hooks := api.AdmissionregistrationV1().ValidatingWebhookConfigurations()
	all, err := hooks.Get(t.Context(), "hooks", metav1.GetOptions{})
	require.NoError(t, err)
	all.Webhooks = all.Webhooks[len(all.Webhooks)-1:]
	_, err = hooks.Update(t.Context(), all, metav1.UpdateOptions{})
	require.NoError(t, err)
	servers := []kubernetes.Interface{api, kubernetes.NewForConfigOrDie(rest.AnonymousClientConfig(config))}
	if got := Run(t.Context(), servers, "v1.36.3", "v1.36.4"); len(got) != 1 || !strings.HasPrefix(got[0].Message, "cannot check") {
		t.Errorf("findings without the metrics of one API server: %v", got)
	}
}

func TestInvalidMetricsAreAnError(t *testing.T) {
	for name, text := range map[string]string{
		"truncated":       deprecatedMetric + `{group="a`,
		"a long line":     strings.Repeat("x", 1<<20),
		"too many series": strings.Repeat(callsMetric+`{name="a"} 1`+"\n", maxKeptBytes/len(callsMetric)),
	} {
		if _, err := parseMetrics(strings.NewReader(text)); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

func TestRejectionsCountOnceUnderEitherName(t *testing.T) {
	const series = `{name="a",error_type="calling_webhook_error"} 2` + "\n"
	const legacy, current = legacyRejectionsMetric + series, rejectionsMetric + series
	for _, text := range []string{legacy, legacy + current, current} {
		families, err := parseMetrics(strings.NewReader(text))
		if err != nil || len(families[rejectionsMetric].GetMetric()) != 1 {
			t.Errorf("%s gives %v (%v), want one series of rejections", text, families, err)
		}
	}
}
