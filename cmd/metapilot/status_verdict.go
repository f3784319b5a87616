package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/explain"
)

// verdicts gives tenants the headline that explain and the console give them.
type verdicts struct {
	scalers  map[client.ObjectKey]*v1alpha1.ClusterScaler  // by tenant
	rules    map[client.ObjectKey][]v1alpha1.ScalingRecord // by ClusterScaler
	downtime time.Duration
	// unreadable is why a verdict may be incomplete.
	unreadable error
}

func (o *options) readVerdicts(ctx context.Context, c client.Client, namespace string, tenants []v1alpha1.TenantCluster) *verdicts {
	v := &verdicts{scalers: map[client.ObjectKey]*v1alpha1.ClusterScaler{}, rules: map[client.ObjectKey][]v1alpha1.ScalingRecord{}}
	v.downtime, _ = scalerDowntime(ctx, c, o.systemNamespace) // Many users may not read that namespace.
	var scalers v1alpha1.ClusterScalerList
	v.unreadable = eachPage(ctx, c, "ClusterScalers", namespace, &scalers, func() {
		for i := range scalers.Items {
			cs := &scalers.Items[i]
			key := client.ObjectKey{Namespace: cs.Namespace, Name: scaler.TenantOf(cs)}
			if other := v.scalers[key]; other == nil || takesPrecedence(cs, other) {
				v.scalers[key] = cs.DeepCopy()
			}
		}
	})
	if v.unreadable == nil && slices.ContainsFunc(tenants, func(tc v1alpha1.TenantCluster) bool { return tc.Spec.APIGateway != nil }) {
		v.unreadable = v.readRules(ctx, c, namespace)
	}
	return v
}

// readRules keeps the only records that a headline depends on: those of API gateway rules.
func (v *verdicts) readRules(ctx context.Context, c client.Client, namespace string) error {
	var records v1alpha1.ScalingRecordList
	return eachPage(ctx, c, "ScalingRecords", namespace, &records, func() {
		for i := range records.Items {
			if r := &records.Items[i]; r.Spec.Rule != nil {
				key := client.ObjectKey{Namespace: r.Namespace, Name: r.Spec.Scaler}
				v.rules[key] = append(v.rules[key], *r.DeepCopy())
			}
		}
	})
}

func (v *verdicts) of(tc *v1alpha1.TenantCluster) *explain.Headline {
	e := &explain.Explanation{Tenant: tc, Scaler: v.scalers[client.ObjectKeyFromObject(tc)], Downtime: v.downtime, Now: time.Now()}
	if e.Scaler != nil {
		e.Records = v.rules[client.ObjectKeyFromObject(e.Scaler)]
		slices.SortFunc(e.Records, func(a, b v1alpha1.ScalingRecord) int { return b.Spec.DecidedAt.Compare(a.Spec.DecidedAt.Time) })
	}
	h := e.Headline()
	if v.unreadable != nil && h.Severity <= explain.Info {
		return &explain.Headline{Severity: explain.Info, Summary: "Unknown: the tenant's autoscaling", Reason: v.unreadable.Error()}
	}
	return h
}

// line is empty for a healthy tenant.
func (v *verdicts) line(tc *v1alpha1.TenantCluster) string {
	h := v.of(tc)
	if h.Severity == explain.Healthy {
		return ""
	}
	return strings.TrimSuffix(h.Summary+": "+h.Reason, ": ")
}
