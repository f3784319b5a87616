package inspect

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
)

const (
	// slowLeaseWrite is a little below the 5 to 7 seconds after which a leader gives up a request for its Lease.
	slowLeaseWrite = 4 * time.Second
	maxNames       = 5
	dryRunName     = "metapilot-dry-run"
)

var (
	failedWebhook = regexp.MustCompile(`failed calling webhook ("[^"]{1,253}")`)
	dryRun        = []string{metav1.DryRunAll}
)

// IsRefusal reports whether admission or validation has rejected a write, which shows that the API works.
func IsRefusal(err error) bool {
	return err != nil && (agentrun.IsDenied(err) || failedWebhook.MatchString(err.Error()) || apierrors.IsInvalid(err))
}

// podsBlocked creates a pod, a Deployment and a ReplicaSet as dry runs, and names a webhook that cannot be called. A
// denial is not reported, because it comes from a working policy that other objects may satisfy.
func (t Tenant) podsBlocked(ctx context.Context) string {
	const namespace = metav1.NamespaceDefault
	meta := metav1.ObjectMeta{Name: dryRunName, Labels: map[string]string{"app.kubernetes.io/name": dryRunName}}
	template := corev1.PodTemplateSpec{ObjectMeta: meta, Spec: restrictedPod()}
	selector, options := &metav1.LabelSelector{MatchLabels: meta.Labels}, metav1.CreateOptions{DryRun: dryRun}
	_, err := t.API.CoreV1().Pods(namespace).Create(ctx, &corev1.Pod{ObjectMeta: meta, Spec: template.Spec}, options)
	if blocked := t.dryRunFinding("pods", err); blocked != "" {
		return blocked
	}
	_, err = t.API.AppsV1().Deployments(namespace).Create(ctx,
		&appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{Selector: selector, Template: template}}, options)
	if blocked := t.dryRunFinding("Deployments", err); blocked != "" {
		return blocked
	}
	_, err = t.API.AppsV1().ReplicaSets(namespace).Create(ctx,
		&appsv1.ReplicaSet{ObjectMeta: meta, Spec: appsv1.ReplicaSetSpec{Selector: selector, Template: template}}, options)
	return t.dryRunFinding("ReplicaSets", err)
}

// dryRunFinding keeps the previous finding about a kind while the API server does not answer the dry run of that kind.
func (t Tenant) dryRunFinding(kind string, err error) string {
	_, answered := errors.AsType[*apierrors.StatusError](err)
	if err != nil && !answered && strings.HasSuffix(t.Previous.PodsBlocked, " "+kind) {
		return t.Previous.PodsBlocked
	}
	return describeFailedWebhook(kind, err)
}

func restrictedPod() corev1.PodSpec {
	return corev1.PodSpec{
		SecurityContext: podspec.Security(true),
		Containers: []corev1.Container{{Name: "none", Image: "none", SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		}}},
	}
}

// describeFailedWebhook names the failing webhook in err, or is "". It omits the cause, whose ports change every time.
func describeFailedWebhook(kind string, err error) string {
	match := failedWebhook.FindStringSubmatch(fmt.Sprint(err))
	if match == nil {
		return ""
	}
	return fmt.Sprintf("the admission webhook %s fails for %s", match[1], kind)
}

// leasesBlocked writes the stale leader Lease as a dry run, and describes what blocks the write; "" if nothing.
func (t Tenant) leasesBlocked(ctx context.Context) string {
	if t.StaleLease == "" {
		return ""
	}
	leases, name := t.API.CoordinationV1().Leases(metav1.NamespaceSystem), t.StaleLease
	lease, err := leases.Get(ctx, name, metav1.GetOptions{})
	limited, cancel := context.WithTimeout(ctx, slowLeaseWrite)
	defer cancel()
	switch {
	case apierrors.IsNotFound(err):
		_, err = leases.Create(limited, &coordinationv1.Lease{Name: name}, metav1.CreateOptions{DryRun: dryRun})
	case err == nil:
		_, err = leases.Update(limited, lease, metav1.UpdateOptions{DryRun: dryRun})
	}
	switch {
	case errors.Is(limited.Err(), context.DeadlineExceeded):
		return t.slowLeaseWebhooks(ctx)
	case agentrun.IsDenied(err):
		return agentpod.Truncate(err.Error())
	}
	return describeFailedWebhook("Leases", err)
}

func (t Tenant) slowLeaseWebhooks(ctx context.Context) string {
	var names []string
	add := func(name string, rules []admissionregistrationv1.RuleWithOperations) {
		if len(names) < maxNames && slices.ContainsFunc(rules, matchesLeases) {
			names = append(names, fmt.Sprintf("%q", name))
		}
	}
	api := t.API.AdmissionregistrationV1()
	// List errors are ignored, so that the webhooks found until then are still named.
	_ = tenantaccess.Each(ctx, api.MutatingWebhookConfigurations().List, metav1.ListOptions{},
		func(c *admissionregistrationv1.MutatingWebhookConfiguration) error {
			for i := range c.Webhooks {
				add(c.Webhooks[i].Name, c.Webhooks[i].Rules)
			}
			return nil
		})
	_ = tenantaccess.Each(ctx, api.ValidatingWebhookConfigurations().List, metav1.ListOptions{},
		func(c *admissionregistrationv1.ValidatingWebhookConfiguration) error {
			for i := range c.Webhooks {
				add(c.Webhooks[i].Name, c.Webhooks[i].Rules)
			}
			return nil
		})
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("writing a Lease takes over %s, and passes the admission webhook %s", slowLeaseWrite, strings.Join(names, ", "))
}

func matchesLeases(rule admissionregistrationv1.RuleWithOperations) bool {
	return sets.New(rule.APIGroups...).HasAny("*", coordinationv1.GroupName) &&
		sets.New(rule.Resources...).HasAny("*", "*/*", "leases", "leases/*")
}
