package plan

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// The defaults of the CRD.
const (
	defaultTimeout = 30 * time.Minute
	defaultSoak    = 10 * time.Minute
)

func soakOf(p *v1alpha1.UpgradePolicy) time.Duration {
	if p.Spec.Canaries == nil {
		return 0
	}
	return cmp.Or(p.Spec.Canaries.Soak, &metav1.Duration{Duration: defaultSoak}).Duration
}

func readyCondition(t *v1alpha1.TenantCluster) metav1.Condition {
	if c := apimeta.FindStatusCondition(t.Status.Conditions, v1alpha1.ReadyCondition); c != nil {
		return *c
	}
	return metav1.Condition{Status: metav1.ConditionUnknown, Message: "it has no status yet"}
}

func isStalled(t *v1alpha1.TenantCluster) bool {
	return apimeta.IsStatusConditionTrue(t.Status.Conditions, v1alpha1.StalledCondition)
}

// failure describes how a tenant's upgrade has failed; empty if it has not. An outage that begins soon after an upgrade
// is attributed to it, for as long as it lasts.
func failure(t *v1alpha1.TenantCluster, p *v1alpha1.UpgradePolicy, now time.Time) string {
	u, ready := t.Status.Upgrade, readyCondition(t)
	paused := t.Spec.Upgrade != nil && t.Spec.Upgrade.Paused
	timeout := cmp.Or(p.Spec.Timeout, &metav1.Duration{Duration: defaultTimeout}).Duration
	switch {
	case u == nil: // The tenant has never been upgraded.
	case u.InProgress() && isStalled(t):
		return fmt.Sprintf("is stalled in phase %s: %s", u.Phase, ready.Message)
	case u.InProgress() && !paused && now.Sub(u.PhaseStartedAt.Time) >= timeout:
		return fmt.Sprintf("has been in phase %s for more than %s: %s", u.Phase, timeout, u.Message)
	case u.Phase == v1alpha1.UpgradeCompleted && ready.Status == metav1.ConditionFalse &&
		ready.LastTransitionTime.Sub(u.PhaseStartedAt.Time) <= max(soakOf(p), defaultSoak):
		return "is not ready after its upgrade: " + ready.Message
	}
	return ""
}

// canaryGate summarizes a policy's canary tenants, which must be upgraded and stay ready (soak) before the others.
type canaryGate struct {
	count    int
	newest   v1alpha1.UpgradeVersions
	blocker  obstacle
	soakedAt time.Time
}

func (g *canaryGate) add(t *v1alpha1.TenantCluster, p *v1alpha1.UpgradePolicy) {
	g.count++
	g.newest.Kubernetes = newer(g.newest.Kubernetes, t.Status.Version)
	if t.Status.Etcd.ServedBy == "" { // After a migration, the tenant's own etcd serves no request.
		g.newest.Etcd = newer(g.newest.Etcd, t.Status.Etcd.Version)
	}
	if found := canaryObstacle(t, p); g.blocker.reason == "" || found.needsUser && !g.blocker.needsUser {
		g.blocker = found
	}
	since := readyCondition(t).LastTransitionTime.Time
	if u := t.Status.Upgrade; u != nil && u.Phase == v1alpha1.UpgradeCompleted && u.PhaseStartedAt.After(since) {
		since = u.PhaseStartedAt.Time
	}
	g.soakedAt = timeutil.Later(g.soakedAt, since.Add(soakOf(p)))
}

func canaryObstacle(t *v1alpha1.TenantCluster, p *v1alpha1.UpgradePolicy) obstacle {
	switch ready := readyCondition(t); {
	case ready.Status != metav1.ConditionTrue:
		return obstacle{reasonCanaryNotReady, "canary " + t.Name + " is not ready: " + ready.Message, isStalled(t)}
	case t.Status.Upgrade.Pending() || upgradeRequested(t, p):
		return obstacle{reason: reasonWaitingForCanaries, message: "canary " + t.Name + " has not been upgraded yet"}
	}
	return obstacle{}
}

// upgradeRequested reports whether the spec calls for an upgrade, even one that the tenant controller has not seen.
func upgradeRequested(t *v1alpha1.TenantCluster, p *v1alpha1.UpgradePolicy) bool {
	templates := p.Spec.PodTemplates
	if t.Spec.Upgrade != nil {
		templates = cmp.Or(t.Spec.Upgrade.PodTemplates, templates)
	}
	return t.Spec.Version != t.Status.Version || cmp.Or(t.Spec.Etcd.Version, t.Status.Etcd.Version) != t.Status.Etcd.Version ||
		templates == v1alpha1.PodTemplatesLatest && len(t.Status.OutdatedTemplates) > 0
}

// obstacleFor returns why the canaries keep another tenant from starting its upgrade, or the zero value.
func (g *canaryGate) obstacleFor(t *v1alpha1.TenantCluster, now time.Time) obstacle {
	switch untestedVersion := g.untestedVersion(t.Status.Upgrade); {
	case g.count == 0:
		return obstacle{reasonNoCanary, "spec.canaries.selector matches no tenant that is awake; label one", true}
	case g.blocker.reason != "":
		return g.blocker
	case untestedVersion != "":
		message := fmt.Sprintf("no canary runs %s or newer, which %s wants; raise the version of a canary", untestedVersion, t.Name)
		if strings.HasPrefix(untestedVersion, "etcd") {
			message += " whose etcd has not been migrated"
		}
		return obstacle{reason: reasonWaitingForCanaries, message: message}
	case now.Before(g.soakedAt):
		return obstacle{reason: reasonSoaking, message: "the canaries soak until " + g.soakedAt.UTC().Format(time.RFC3339)}
	}
	return obstacle{}
}

// untestedVersion returns the upgrade's Kubernetes or etcd version if it is newer than that of every canary, or "".
func (g *canaryGate) untestedVersion(u *v1alpha1.UpgradeStatus) string {
	if u.To.Kubernetes != u.From.Kubernetes && newer(g.newest.Kubernetes, u.To.Kubernetes) != g.newest.Kubernetes {
		return u.To.Kubernetes
	}
	if u.To.Etcd != u.From.Etcd && newer(g.newest.Etcd, u.To.Etcd) != g.newest.Etcd {
		return "etcd " + u.To.Etcd
	}
	return ""
}

// newer returns the later of two versions such as v1.36.3; a if they are equal. Either may be empty.
func newer(a, b string) string {
	first, _ := version.ParseGeneric(a)
	if second, _ := version.ParseGeneric(b); second != nil && (first == nil || second.GreaterThan(first)) {
		return b
	}
	return a
}
