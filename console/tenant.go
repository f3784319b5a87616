package console

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/overload/gatewaytop"
	"github.com/metapilot/metapilot/scaler/explain"
)

type tenantView struct {
	*row
	IsTenant   bool               `json:"isTenant"` // False for plain workloads.
	HasGateway bool               `json:"hasGateway"`
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	Components []componentView    `json:"components,omitempty"`
	Records    []recordSummary    `json:"records,omitempty"` // Newest first.
	Rules      []ruleView         `json:"rules,omitempty"`
	// EtcdCluster has the data of a tenant's main etcd. After a migration it is the target.
	EtcdCluster string `json:"etcdCluster,omitempty"`
}

type componentView struct {
	Name    string     `json:"name"`
	Blocked bool       `json:"blocked"`
	Fields  []field    `json:"fields"`
	Kills   []killView `json:"kills,omitempty"`
}

type field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

type killView struct {
	v1alpha1.OOMKill
	// Record is the oldest ScalingRecord that lists the OOM kill.
	Record string `json:"record,omitempty"`
}

type recordSummary struct {
	Name      string               `json:"name"`
	Component string               `json:"component"`
	Time      time.Time            `json:"time"`
	Decision  v1alpha1.Decision    `json:"decision"`
	DryRun    bool                 `json:"dryRun"`
	Phase     v1alpha1.RecordPhase `json:"phase"`
	Reason    string               `json:"reason"`
}

type ruleView struct {
	Name        string `json:"name"`
	Automatic   bool   `json:"automatic"`
	Description string `json:"description"`
}

// explainTenant authorizes a request for one tenant, and then looks it up.
func (r *request) explainTenant() (*explain.Explanation, error) {
	reg := r.region()
	if err := r.authorizeList(reg.tenants, reg.scalers, reg.records); err != nil {
		return nil, err
	}
	if err := r.requireSynced(reg, reg.tenants, reg.scalers); err != nil {
		return nil, err
	}
	e := reg.explanation(r.key.String(), byScaler, r.now)
	if e == nil {
		return nil, notFound("There is no tenant or ClusterScaler %s in region %s.", r.key, reg.Name)
	}
	e.Downtime = (*reg.downtimes.Load())[shardlease.ShardOf(e.Tenant)]
	return e, nil
}

func tenant(r *request) (any, error) {
	e, err := r.explainTenant()
	if err != nil {
		return nil, err
	}
	if err := r.region().records.startAndCheckSynced(); err != nil {
		r.warn("Decisions are missing: %v", err)
	}
	view := tenantView{row: r.region().rowOf(r.key.String(), e)}
	if tc := e.Tenant; tc != nil {
		view.IsTenant, view.Conditions, view.HasGateway = true, tc.Status.Conditions, tc.Spec.APIGateway != nil
		view.EtcdCluster = tc.ServingEtcdCluster("")
		view.Rules = activeRules(tc.Spec.APIGateway, r.now)
	}
	if e.Scaler == nil {
		return view, nil
	}
	for i := range e.Scaler.Status.Components {
		view.Components = append(view.Components, componentOf(e, &e.Scaler.Status.Components[i]))
	}
	for i := range e.Records {
		record := &e.Records[i]
		s := &record.Spec
		view.Records = append(view.Records,
			recordSummary{record.Name, s.Component, s.DecidedAt.Time, s.Decision, s.DryRun, record.Status.Phase, s.Reason})
	}
	return view, nil
}

func componentOf(e *explain.Explanation, c *v1alpha1.ScaledComponent) componentView {
	withoutKills := *c // OOM kills are shown in a separate list, with links.
	withoutKills.Kills = nil
	view := componentView{Name: c.Name, Blocked: explain.Blocked(c), Fields: fieldsOf(e.ComponentFields(&withoutKills))}
	if view.Blocked {
		view.Fields = append(view.Fields, field{"To unblock", explain.GuardRemedy(c.Held.Guard)})
	}
	for _, kill := range slices.Backward(c.Kills) {
		view.Kills = append(view.Kills, killView{kill, recordOfKill(e.Records, c, kill)})
	}
	return view
}

func recordOfKill(newestFirst []v1alpha1.ScalingRecord, c *v1alpha1.ScaledComponent, kill v1alpha1.OOMKill) string {
	for i := range slices.Backward(newestFirst) {
		r := &newestFirst[i]
		if r.Spec.Component == c.Name && slices.ContainsFunc(r.Spec.Kills, func(k v1alpha1.OOMKill) bool {
			return k.Container == kill.Container
		}) {
			return r.Name
		}
	}
	return ""
}

func fieldsOf(all []render.Field) (set []field) {
	for _, f := range all {
		if f.Value != "" {
			set = append(set, field(f))
		}
	}
	return set
}

func activeRules(gateway *v1alpha1.APIGateway, now time.Time) (rules []ruleView) {
	if gateway == nil {
		return nil
	}
	for i, rule := range slices.Concat(gateway.Rules, gateway.AutomaticRules) {
		if rule.ExpiresAt == nil || now.Before(rule.ExpiresAt.Time) {
			rules = append(rules, ruleView{rule.Name, i >= len(gateway.Rules), gatewayapi.Describe(&rule)})
		}
	}
	return rules
}

// clients serves a tenant's busiest API clients. It forwards ports with the viewer's own credentials, like the CLI.
func clients(r *request) (any, error) {
	var tc v1alpha1.TenantCluster
	if err := r.client().Get(r.ctx, r.key, &tc); err != nil {
		return nil, err
	}
	config := r.region().Config
	if r.viewer != nil {
		config = r.viewer.config
	}
	dial, err := etcdops.PortForward(config)
	if err != nil {
		return nil, err
	}
	ranking, err := gatewaytop.Collect(r.ctx, r.client(), dial, &tc)
	r.warnings = slices.Concat(ranking.Warnings, ranking.Errors)
	return ranking, err
}

type recordView struct {
	*v1alpha1.ScalingRecord
	Tenant string `json:"tenant"`
}

func scalingRecord(r *request) (any, error) {
	record := &v1alpha1.ScalingRecord{}
	if err := r.client().Get(r.ctx, r.key, record); err != nil {
		return nil, err
	}
	trimMetadata(record)
	view := recordView{record, record.Spec.Scaler}
	key, cs := r.key, &v1alpha1.ClusterScaler{}
	key.Name = record.Spec.Scaler
	if r.client().Get(r.ctx, key, cs) == nil { // The ClusterScaler is only needed for the link to the tenant.
		view.Tenant = explain.TargetName(cs)
	}
	return view, nil
}
