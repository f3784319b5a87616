package record

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// ScalerLabel on a record names its ClusterScaler.
const ScalerLabel = "metapilot.io/scaler"

// New returns the record of a plan. Its name is deterministic, so a decision that is repeated after a restart gets no
// second record.
func New(cs *v1alpha1.ClusterScaler, o *model.Observed, p *model.Plan) *v1alpha1.ScalingRecord {
	r := &v1alpha1.ScalingRecord{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "ScalingRecord",
		Name: recordName(cs.Name, o, p), Namespace: cs.Namespace,
		Labels: map[string]string{ScalerLabel: cs.Name, v1alpha1.ComponentLabel: truncateName(o.Component, 63)},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: "ClusterScaler", Name: cs.Name, UID: cs.UID,
		}},
		Spec: v1alpha1.ScalingRecordSpec{
			Scaler: cs.Name, TargetUID: types.UID(o.Target), Component: o.Component,
			Decision: v1alpha1.Decision(p.Decision), DryRun: p.DryRun, Reason: plan.Explain(p), Source: p.Source,
			Disruptive: Disruptive(o, p),
			SeenAt:     metav1.NewMicroTime(o.Now), DecidedAt: metav1.NewMicroTime(o.Now),
			From: convert.SizeToAPI(p.From), To: convert.SizeToAPI(recordedSize(p)),
			Pods:  int32(o.Live()),
			Kills: Kills(o), Evidence: evidence(o, p), Causes: Causes(p.Causes),
			Proposals: convert.ProposalsToAPI(p.Proposals), Guards: convert.VerdictsToAPI(p.Verdicts),
		},
	}
	if p.Decision == model.Down {
		r.Spec.Saving = Saving(o, p.From, p.To)
	}
	if estimator.AddedForSeats(p) {
		if n, known := o.Unserved(); known { // queued and rejected requests, the baseline for the outcome check
			r.Spec.Unserved = resource.NewMilliQuantity(n, resource.DecimalSI)
		}
	}
	if !p.Signal.IsZero() {
		r.Spec.SignalAt = new(metav1.NewMicroTime(p.Signal))
	}
	return r
}

// recordedSize returns the decided size, or the desired one if the change was blocked.
func recordedSize(p *model.Plan) model.Size {
	if p.Decision == model.Hold {
		return p.Wants
	}
	return p.To
}

// Saving returns plan.SavingOf in its API form.
func Saving(o *model.Observed, from, to model.Size) *v1alpha1.Saving {
	s := plan.SavingOf(o, from, to)
	size := convert.SizeToAPI(model.Size{Requests: s.Requests, Limits: s.Limits})
	return &v1alpha1.Saving{Pods: int32(s.Pods), Requests: size.Requests, Limits: size.Limits}
}

// Disruptive reports whether applying a plan replaces pods.
func Disruptive(o *model.Observed, p *model.Plan) bool {
	return !p.DryRun && (p.Decision == model.Restart || p.Decision != model.Hold && o.Replaced)
}

// truncateName shortens a name so that it stays valid.
func truncateName(name string, length int) string {
	return strings.TrimRight(name[:min(len(name), length)], "-.")
}

// recordName returns a name with a hash of what identifies a decision. A decision that can recur with the same sizes
// includes a time bucket. The hashed text must not change between releases.
func recordName(scaler string, o *model.Observed, p *model.Plan) string {
	timeBucket := time.Time{}
	switch {
	case p.Decision == model.Hold, p.DryRun:
		timeBucket = o.Now.Truncate(time.Hour)
	case p.Decision == model.Follow: // a lower request that tracks the daily load
		timeBucket = o.Now.Truncate(5 * time.Minute)
	}
	from, to := p.From, recordedSize(p)
	identity := fmt.Sprint(o.Target, o.Component, p.Decision, p.DryRun, hashedFields(from), hashedFields(to),
		timeBucket.Unix(), o.Grown.Unix(), o.Shrunk.Unix()) // the times of the last scale-up and scale-down
	if from.Replicas > 0 {
		identity += fmt.Sprintf(" in %d to %d", from.Replicas, to.Replicas)
	}
	if p.Source == model.OOMSource { // other sources have a new signal time with every sample
		identity += fmt.Sprint(p.Signal.Unix())
	}
	if p.Decision == model.Restart {
		identity += fmt.Sprint(o.Restarted.Unix())
	}
	if p.Decision == model.Hold && p.Held != nil {
		identity += p.Held.Guard
	}
	sum := sha256.Sum256([]byte(identity))
	return fmt.Sprintf("%s-%s-%s", scaler, hex.EncodeToString(sum[:5]), truncateName(o.Component, 40))
}

// hashedFields returns the part of a size that record names include.
func hashedFields(s model.Size) any {
	return struct{ Requests, Limits model.Amounts }{s.Requests, s.Limits}
}

// Kills converts the observed OOM kills to their API form.
func Kills(o *model.Observed) []v1alpha1.OOMKill { return convert.KillsToAPI(o.Kills) }

// evidence lists the measurements behind a decision: OOM kills, usage, recommendations and missing data.
func evidence(o *model.Observed, p *model.Plan) (all []v1alpha1.Evidence) {
	for _, k := range o.Kills {
		at := metav1.NewTime(k.At)
		e := v1alpha1.Evidence{Source: model.OOMSource, Pod: k.Pod, At: &at}
		e.Says = "OOM-killed at a memory limit of " + model.FormatAmount(model.Memory, k.Limit)
		if k.Cause != "" {
			e.Source, e.Says = model.PressureSource, k.Describe()
		} else if k.Limit == 0 {
			e.Says = "OOM-killed without a memory limit"
		}
		all = append(all, e)
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		if n := len(pod.Usage); n > 0 {
			last := pod.Usage[n-1]
			at := metav1.NewTime(last.At)
			all = append(all, v1alpha1.Evidence{Source: "utilization", Pod: pod.Name, At: &at, Says: fmt.Sprintf(
				"uses %s of CPU and %s of memory (%d samples)", model.FormatAmount(model.CPU, last.CPU), model.FormatAmount(model.Memory, last.Memory), n),
				Uses: convert.AmountsToAPI(model.Amounts{CPU: last.CPU, Memory: last.Memory})})
		}
	}
	all = append(all, profileEvidence(o, p)...)
	if o.Metrics != "" {
		all = append(all, v1alpha1.Evidence{Source: "utilization", Says: o.Metrics})
	}
	if why := o.Probe.Problem(); why != "" {
		all = append(all, v1alpha1.Evidence{Source: "probe", Says: why})
	}
	if p.Decision == model.Restart {
		all = append(all, v1alpha1.Evidence{Source: "restart-debt", Says: p.Debt}) // Debt is the restart's reason.
	}
	return all
}

// profileEvidence describes the recommendation and the idle period of each resource.
func profileEvidence(o *model.Observed, p *model.Plan) (all []v1alpha1.Evidence) {
	profile := &o.Profile
	at := metav1.NewTime(profile.LastSample)
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		rec, idle := profile.Of(r), p.Idle.Of(r)
		if profile.Unknown != "" || rec.Target == 0 {
			continue
		}
		message := fmt.Sprintf("%s %s recommends %s of %s (range %s to %s, %s without bounds), with history since "+
			"%s (%d%% missing)", profile.Name, profile.Algorithm,
			model.FormatAmount(r, rec.Target), r, model.FormatAmount(r, rec.Lower), model.FormatAmount(r, rec.Upper),
			model.FormatAmount(r, rec.Uncapped), formatMinute(rec.Since), rec.Gaps)
		if !idle.Since.IsZero() {
			message += fmt.Sprintf("; at most %s since %s", model.FormatAmount(r, idle.Highest), formatMinute(idle.Since))
		}
		if rec.Says != "" {
			message += ": " + rec.Says
		}
		all = append(all, v1alpha1.Evidence{Source: "profile", At: &at, Says: message})
	}
	return all
}

func formatMinute(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

// Causes converts diagnosed causes to their API form.
func Causes(found []model.Cause) []v1alpha1.Cause { return convert.CausesToAPI(found) }
