package explain

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/format/render"
)

func (e *Explanation) gateway() *v1alpha1.APIGateway {
	if e.Tenant == nil {
		return nil
	}
	return e.Tenant.Spec.APIGateway
}

func (e *Explanation) ruleExpired(rule *v1alpha1.APIGatewayRule) bool {
	return rule.ExpiresAt != nil && !e.Now.Before(rule.ExpiresAt.Time)
}

// stormRecords returns the newest ScalingRecord of each proposed or active API gateway rule against a flood of LISTs.
func (e *Explanation) stormRecords() (current []*v1alpha1.ScalingRecord) {
	seen := map[string]bool{}
	for i := range e.Records {
		r := &e.Records[i]
		if e.gateway() == nil || r.Spec.Rule == nil || r.Spec.TargetUID != e.Tenant.UID || seen[r.Spec.Rule.Name] {
			continue
		}
		seen[r.Spec.Rule.Name] = true
		sameName := func(rule v1alpha1.APIGatewayRule) bool { return rule.Name == r.Spec.Rule.Name }
		if !e.ruleExpired(r.Spec.Rule) && (r.Spec.DryRun || slices.ContainsFunc(e.gateway().AutomaticRules, sameName)) {
			current = append(current, r)
		}
	}
	return current
}

// listStorm reports that an API gateway rule is active, or proposed, against a client that sends too many LISTs.
func (e *Explanation) listStorm() *Headline {
	records := e.stormRecords()
	if len(records) == 0 {
		return nil
	}
	r := records[0]
	h := &Headline{
		Summary: "List storm: the API gateway has a rule against a client",
		Reason:  r.Spec.Reason,
		Remedy:  "make the client use an informer; to lift the rule now, set listStorms.mode to DryRun",
	}
	if r.Spec.DryRun {
		h.Summary = fmt.Sprintf("List storm %s ago: a rule against a client is proposed", FormatAge(r.Spec.DecidedAt.Time, e.Now))
		h.Remedy = fmt.Sprintf("check metapilot -n %s top clients %s; then copy spec.rule of ScalingRecord %s to the "+
			"tenant's spec.apiGateway.rules, or set listStorms.mode to Auto", r.Namespace, e.Tenant.Name, r.Name)
	}
	return h
}

// gatewayFields describes the API gateway's rules.
func (e *Explanation) gatewayFields() (fields []render.Field) {
	spec := e.gateway()
	if spec == nil {
		return nil
	}
	if s := e.Tenant.Status.APIGateway; s != nil {
		fields = append(fields, field("Gateways", fmt.Sprintf("%d of %d use the current rules", s.UpdatedGateways, s.Gateways)))
		for _, problem := range s.Errors {
			fields = append(fields, field("Error", problem))
		}
	}
	for _, rule := range slices.Concat(spec.Rules, spec.AutomaticRules) {
		if !e.ruleExpired(&rule) {
			fields = append(fields, field("Rule", rule.Name+": "+gatewayapi.Describe(&rule)))
		}
	}
	for _, r := range e.stormRecords() {
		fields = append(fields, field("List storm", r.Spec.Reason))
		for _, evidence := range r.Spec.Evidence {
			fields = append(fields, field("Evidence", evidence.Says))
		}
		fields = append(fields, field("Outcome", r.Status.Message))
	}
	return fields
}
