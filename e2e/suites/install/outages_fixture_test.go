package install

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

// outage is one subtest's view of the production guide's tenant, and of the Prometheus that watches it.
type outage struct {
	*hosted.Tenant
	prometheus prometheus
	guide      installpage.Page
	s3         *s3server.Server
	started    time.Time
	// repair ends the outage. It runs after the state of a failure has been logged.
	repair func()
}

// run runs a subtest, whose failure does not end the test.
func (o *outage) run(name string, cause func(*outage)) {
	o.Run(name, func(t *testing.T) {
		sub, tenant, s := *o, *o.Tenant, *o.Scenario
		s.T, tenant.Scenario, sub.Tenant = t, &s, &tenant
		sub.started, sub.repair = time.Now(), func() {}
		defer func() { sub.repair() }()
		defer sub.logFailure()
		cause(&sub)
	})
}

func (o *outage) logFailure() {
	if !o.Failed() {
		return
	}
	o.logAlerts()
	for _, args := range [][]string{
		{"get", "tenantclusters,etcdclusters,etcdbackups,etcdinspections", `-o=jsonpath={range .items[*]}{.kind}{"\n"}` +
			`{range .status.conditions[*]}  {.lastTransitionTime} {.type}={.status} {.reason}: {.message}{"\n"}{end}{end}`},
		{"get", "nodes,pods", "--all-namespaces", "-o=wide"},
		{"logs", "deployment/shop-backup", "--tail=20"},
		{"logs", "--namespace", o.Home, "--selector=metapilot.io/component=kube-controller-manager", "--prefix", "--ignore-errors"},
		{"logs", "--namespace", install.Namespace, "deployment/master-operator", "--tail=40"},
	} {
		ctx, cancel := context.WithTimeout(o.Context(), timeout.Scale(15*time.Second))
		out, err := o.TryKubectl(ctx, args...)
		cancel()
		o.Logf("kubectl %s (error: %v)\n%s", strings.Join(args, " "), err, out)
	}
}

func (o *outage) logAlerts() {
	series, err := o.prometheus.query("ALERTS or up == 0")
	o.Logf("alerts and failing scrapes (error: %v):\n%s", err, strings.Join(series, "\n"))
}

// await repeats a check about once a second until it succeeds, and logs the time since o.started. Its limit is well
// below Kubernetes' default toleration of a lost node.
func (o *outage) await(what string, try func(context.Context) error) {
	o.Helper()
	o.Eventually(what, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		err := try(ctx)
		if err != nil {
			time.Sleep(800 * time.Millisecond)
		}
		return err == nil, fmt.Sprint(err)
	})
	o.Logf("after %s: %s", time.Since(o.started).Round(time.Second), what)
}

func (o *outage) awaitSeries(query string) {
	o.Helper()
	o.await(query, func(context.Context) error {
		series, err := o.prometheus.query(query)
		return errors.Join(err, expect(len(series) > 0, "no series"))
	})
}

func (o *outage) awaitNoSeries(query string) {
	o.Helper()
	o.await("no "+query, func(context.Context) error {
		series, err := o.prometheus.query(query)
		return errors.Join(err, expect(len(series) == 0, "%s", series))
	})
}

// firing selects an alert about the guide's tenant. The reason is empty for an alert that has none.
func firing(alert, reason string) string {
	return fmt.Sprintf(`ALERTS{alertstate="firing", alertname=%q, namespace="prod", name="shop", reason=%q}`, alert, reason)
}

// read decodes the tenant's object of a resource. It is much cheaper than kubectl.
func (o *outage) read(ctx context.Context, resource string, into any) error {
	raw, err := o.Client.RESTClient().Get().AbsPath("/apis/metapilot.io/v1alpha1/namespaces", o.Namespace, resource, o.Name).DoRaw(ctx)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

// awaitCondition waits until a condition, written as "<status> <reason>: <message>", starts with a text.
func (o *outage) awaitCondition(resource, conditionType, want string) {
	o.Helper()
	o.await(fmt.Sprintf("%s/%s has %s=%s", resource, o.Name, conditionType, want), func(ctx context.Context) error {
		var object struct {
			Status struct{ Conditions []metav1.Condition }
		}
		err, got := o.read(ctx, resource, &object), "no such condition"
		if c := apimeta.FindStatusCondition(object.Status.Conditions, conditionType); c != nil {
			got = fmt.Sprintf("%s %s: %s", c.Status, c.Reason, c.Message)
		}
		return errors.Join(err, expect(strings.HasPrefix(got, want), "%s", got))
	})
}

// awaitControllers waits until the tenant's controller manager has handled a new Deployment of this name. A request
// that goes to a lost API server is given up soon, and the next one has a new connection.
func (o *outage) awaitControllers(name string) {
	o.Helper()
	client := check.NewClient(timeout.Scale(3 * time.Second))
	must(o.Scenario, client.Connect(o.Config))
	o.await(name+": the controller manager acts", func(ctx context.Context) error { return client.ProbeDeployment(ctx, name) })
}

func expect(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}
