package overload

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
)

const (
	listStormCause = "ListStorm"
	// maxRules is the capacity of spec.apiGateway.automaticRules.
	maxRules = 8
	// settleTime is how long the gateways' statistics still include requests from before a rule.
	settleTime = 90 * time.Second
	// recoveryTime is how long other clients may still be slow after a storm got its rule.
	recoveryTime = 30 * time.Second
	// applyTimeout is how long a recorded rule may take to be stored.
	applyTimeout = time.Minute
)

// observed is the state of one tenant from which API gateway rules against storms are decided. A storm is a client that
// overloads the API servers, usually with LISTs. The methods do no I/O.
type observed struct {
	now      time.Time
	scaler   *v1alpha1.ClusterScaler
	tenant   *v1alpha1.TenantCluster
	policy   *model.Policy
	records  []*v1alpha1.ScalingRecord // the tenant's Protect decisions
	reports  reports                   // from the gateways that responded
	merged   gatewayapi.Report
	suspects []storm // storms in the last minute, worst first; they may have stopped
}

// mayEnforce reports whether a rule may be applied. Otherwise it is only recorded as a dry run.
func (o *observed) mayEnforce(r *v1alpha1.APIGatewayRule) bool {
	return o.policy.ListStorms == model.Auto && !o.policy.IsPaused(o.now) && !limitsSystemUser(r)
}

func limitsSystemUser(r *v1alpha1.APIGatewayRule) bool {
	return slices.ContainsFunc(r.Users, gatewayapi.IsSystemUser)
}

func (o *observed) expired(r *v1alpha1.APIGatewayRule) bool {
	return r.ExpiresAt == nil || !o.now.Before(r.ExpiresAt.Time)
}

func hasListStormCause(cs *v1alpha1.ClusterScaler) bool {
	return slices.ContainsFunc(cs.Status.Components, func(c v1alpha1.ScaledComponent) bool {
		return slices.ContainsFunc(c.Causes, func(cause v1alpha1.Cause) bool { return cause.Type == listStormCause })
	})
}

// needsRule reports whether a storm's rule is neither applied nor recorded as a dry run, and maxRules allows another.
func (o *observed) needsRule(s storm) bool {
	rule, rules := s.rule(o.now), o.desiredRules()
	proposed := func(r *v1alpha1.ScalingRecord) bool {
		return r.Spec.DryRun && !o.mayEnforce(&rule) && r.Spec.Rule.Name == rule.Name && !o.expired(r.Spec.Rule)
	}
	return len(rules) < maxRules && !hasRule(rules, rule.Name) && !slices.ContainsFunc(o.records, proposed)
}

// propose returns the record of a rule against the worst storm that continued during the latest interval, or nil. A
// storm also slows down other clients, so those are judged only after its rule has had time to work.
func (o *observed) propose(latest *interval) *v1alpha1.ScalingRecord {
	threshold := stormSeconds                                      // API server time per minute
	if hasListStormCause(o.scaler) && len(o.desiredRules()) == 0 { // After a rule, the diagnosis may be outdated.
		threshold = suspectSeconds // lower, because the API servers' own metrics confirm a storm
	}
	for _, s := range o.suspects {
		switch rule := s.rule(o.now.Add(o.policy.RuleDuration)); {
		case min(s.Seconds, s.secondsPerMinute(latest)) < threshold: // too cheap, or it has stopped
		case o.earlierRuleTooNew(&rule):
			return nil
		case o.needsRule(s):
			return o.newRecord(&s, &rule, o.merged.WindowSeconds)
		case !o.mayEnforce(&rule) && !limitsSystemUser(&rule): // The storm goes on, so others cannot be judged.
			return nil
		}
	}
	return nil
}

// earlierRuleTooNew reports whether a rule is younger than recoveryTime, or than settleTime if it has the same client.
func (o *observed) earlierRuleTooNew(rule *v1alpha1.APIGatewayRule) bool {
	return slices.ContainsFunc(o.records, func(r *v1alpha1.ScalingRecord) bool {
		tooNew := o.now.Sub(r.Spec.DecidedAt.Time) < recoveryTime || !o.settleTimeElapsed(r) && sameClient(r.Spec.Rule, rule)
		return tooNew && !r.Spec.DryRun && !o.expired(r.Spec.Rule)
	})
}

func (o *observed) settleTimeElapsed(r *v1alpha1.ScalingRecord) bool {
	return o.now.Sub(r.Spec.DecidedAt.Time) >= settleTime
}

func (o *observed) hasHits(rule *v1alpha1.APIGatewayRule) bool {
	return slices.ContainsFunc(o.merged.Rules, func(r gatewayapi.Rule) bool { return r.Name == rule.Name && r.Hits > 0 })
}

// stoppedByItself reports whether the client stopped by itself before the record's rule affected any request.
func (o *observed) stoppedByItself(r *v1alpha1.ScalingRecord) bool {
	ongoing := func(s storm) bool { return sameClient(r.Spec.Rule, new(s.rule(o.now))) }
	return r.Status.Phase == v1alpha1.PhaseEffective && o.settleTimeElapsed(r) && len(o.reports) > 0 &&
		!o.hasHits(r.Spec.Rule) && !slices.ContainsFunc(o.suspects, ongoing)
}

func sameClient(a, b *v1alpha1.APIGatewayRule) bool {
	return a.Resource == b.Resource && slices.Equal(a.Users, b.Users) && slices.Equal(a.Verbs, b.Verbs) &&
		(len(a.UserAgents) == 0 || len(b.UserAgents) == 0 || slices.Equal(a.UserAgents, b.UserAgents))
}

func hasRule(rules []v1alpha1.APIGatewayRule, name string) bool {
	return slices.ContainsFunc(rules, func(r v1alpha1.APIGatewayRule) bool { return r.Name == name })
}

func (o *observed) newRecord(s *storm, rule *v1alpha1.APIGatewayRule, windowSeconds float64) *v1alpha1.ScalingRecord {
	cs, now, dryRun := o.scaler, metav1.NewMicroTime(o.now), !o.mayEnforce(rule)
	id := shortHash(o.tenant.UID, rule.Name, dryRun, o.now.Truncate(time.Minute).Unix())
	return &v1alpha1.ScalingRecord{
		Name: fmt.Sprintf("%s-%s-%s", cs.Name, id, v1alpha1.APIGatewayComponent), Namespace: cs.Namespace,
		Labels: map[string]string{record.ScalerLabel: cs.Name, v1alpha1.ComponentLabel: v1alpha1.APIGatewayComponent},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: "ClusterScaler", Name: cs.Name, UID: cs.UID,
		}},
		Spec: v1alpha1.ScalingRecordSpec{
			Scaler: cs.Name, TargetUID: o.tenant.UID, Component: v1alpha1.APIGatewayComponent,
			Decision: v1alpha1.DecisionProtect, DryRun: dryRun, Rule: rule, Source: "gateway", SeenAt: now, DecidedAt: now,
			Reason:   fmt.Sprintf("%s; rule %s: %s", s, rule.Name, gatewayapi.Describe(rule)),
			Evidence: []v1alpha1.Evidence{{Source: "gateway", Says: s.evidence(windowSeconds)}},
			Causes: []v1alpha1.Cause{{
				Type: listStormCause, ConfidencePercent: int32(s.share * 100), Says: s.String(), Mends: !dryRun,
				Helps: s.remedy(),
			}},
		},
	}
}

func pending(r *v1alpha1.ScalingRecord) bool {
	return r.Status.Phase == "" || r.Status.Phase == v1alpha1.PhaseDecided
}

// desiredRules returns the automatic rules that are still needed, plus those that are recorded but not written yet.
func (o *observed) desiredRules() (rules []v1alpha1.APIGatewayRule) {
	if o.policy.ListStorms != model.Auto {
		return nil
	}
	candidates := slices.Clone(o.tenant.Spec.APIGateway.AutomaticRules)
	for _, r := range o.records {
		if pending(r) && !r.Spec.DryRun && o.now.Sub(r.Spec.DecidedAt.Time) < applyTimeout {
			candidates = append(candidates, *r.Spec.Rule)
		}
		if o.stoppedByItself(r) {
			candidates = slices.DeleteFunc(candidates, func(c v1alpha1.APIGatewayRule) bool { return c.Name == r.Spec.Rule.Name })
		}
	}
	for _, rule := range candidates {
		if !o.expired(&rule) && !hasRule(rules, rule.Name) && len(rules) < maxRules {
			rules = append(rules, rule)
		}
	}
	return rules
}

// inForce reports whether every gateway that responded has the rule.
func (o *observed) inForce(name string) bool {
	for _, report := range o.reports {
		if !slices.ContainsFunc(report.Rules, func(r gatewayapi.Rule) bool { return r.Name == name }) {
			return false
		}
	}
	return len(o.reports) > 0
}

// advancePhase moves a record's status on, up to the phase Effective. The desired rules must have been stored.
func (o *observed) advancePhase(r *v1alpha1.ScalingRecord, s *v1alpha1.ScalingRecordStatus) {
	now, rule := metav1.NewMicroTime(o.now), r.Spec.Rule
	switch {
	case pending(r):
		o.advancePending(r, s)
	case s.Phase != v1alpha1.PhaseApplied && s.Phase != v1alpha1.PhaseEffective:
	case o.policy.ListStorms != model.Auto || o.expired(rule):
		s.Phase, s.Message = v1alpha1.PhaseSuperseded, "the rule was removed before its effect was measured"
	case o.stoppedByItself(r):
		s.Phase, s.Message = v1alpha1.PhaseSuperseded, "the rule was removed because the client had stopped by itself"
	case s.Phase == v1alpha1.PhaseApplied && o.inForce(rule.Name):
		s.Phase, s.EffectiveAt, s.Message = v1alpha1.PhaseEffective, &now, "the gateways enforce the rule"
		s.DecisionToEffectMilliseconds = new(o.now.Sub(r.Spec.DecidedAt.Time).Milliseconds())
	}
}

// advancePending moves a new record to the phase DryRun, Applied or Failed.
func (o *observed) advancePending(r *v1alpha1.ScalingRecord, s *v1alpha1.ScalingRecordStatus) {
	switch {
	case r.Spec.DryRun && limitsSystemUser(r.Spec.Rule):
		s.Phase, s.Message = v1alpha1.PhaseDryRun, "not applied because these are system clients; to limit them, add the "+
			"rule to spec.apiGateway.rules"
	case r.Spec.DryRun && o.policy.IsPaused(o.now):
		s.Phase, s.Message = v1alpha1.PhaseDryRun, "not applied because automatic changes are paused"
	case r.Spec.DryRun:
		s.Phase, s.Message = v1alpha1.PhaseDryRun, "not applied because listStorms.mode is DryRun"
	case hasRule(o.desiredRules(), r.Spec.Rule.Name):
		s.Phase, s.AppliedAt = v1alpha1.PhaseApplied, new(metav1.NewMicroTime(o.now))
		s.Message = "the rule was written to spec.apiGateway.automaticRules; waiting for the gateways to load it"
	default:
		s.Phase, s.Message = v1alpha1.PhaseFailed, "the rule was not applied within a minute"
	}
}
