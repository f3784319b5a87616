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

// ScalerLabel on a record names the ClusterScaler that decided.
const ScalerLabel = "metapilot.io/scaler"

// New writes a decision down. Its name follows from what was decided and why, so that the same decision, made again after a restart, is the same
// record.
func New(cs *v1alpha1.ClusterScaler, o *model.Observed, p *model.Plan) *v1alpha1.ScalingRecord {
	r := &v1alpha1.ScalingRecord{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "ScalingRecord"},
		ObjectMeta: metav1.ObjectMeta{
			Name: name(cs.Name, o, p), Namespace: cs.Namespace,
			Labels: map[string]string{ScalerLabel: cs.Name, v1alpha1.ComponentLabel: cut(o.Component, 63)},
			OwnerReferences: []metav1.OwnerReference{{
				APIVersion: v1alpha1.GroupVersion.String(), Kind: "ClusterScaler", Name: cs.Name, UID: cs.UID,
			}},
		},
		Spec: v1alpha1.ScalingRecordSpec{
			Scaler: cs.Name, TargetUID: types.UID(o.Target), Component: o.Component, Decision: v1alpha1.Decision(p.Decision), DryRun: p.DryRun, Reason: plan.Explain(p), Source: p.Source,
			Disruptive: Disruptive(o, p),
			SeenAt:     metav1.NewMicroTime(o.Now), DecidedAt: metav1.NewMicroTime(o.Now),
			From: convert.SizeToAPI(p.From), To: convert.SizeToAPI(outcomeSize(p)),
			Pods:  int32(o.Live()),
			Kills: Kills(o), Evidence: evidence(o, p), Causes: Causes(p.Causes),
			Proposals: convert.ProposalsToAPI(p.Proposals), Guards: convert.VerdictsToAPI(p.Verdicts),
		},
	}
	if p.Decision == model.Down {
		r.Spec.Saving = Saving(o, p.From, p.To)
	}
	if estimator.AddedForSeats(p) {
		if n, known := o.Unserved(); known {
			r.Spec.Unserved = resource.NewMilliQuantity(n, resource.DecimalSI)
		}
	}
	if !p.Signal.IsZero() {
		r.Spec.SignalAt = new(metav1.NewMicroTime(p.Signal))
	}
	return r
}

// outcomeSize is the size that was decided; for a hold the one that was wanted.
func outcomeSize(p *model.Plan) model.Size {
	if p.Decision == model.Hold {
		return p.Wants
	}
	return p.To
}

// Saving of a smaller size in the API's words.
func Saving(o *model.Observed, from, to model.Size) *v1alpha1.Saving {
	s := plan.SavingOf(o, from, to)
	size := convert.SizeToAPI(model.Size{Requests: s.Requests, Limits: s.Limits})
	return &v1alpha1.Saving{Pods: int32(s.Pods), Requests: size.Requests, Limits: size.Limits}
}

// Disruptive tells whether pods are replaced to carry a plan out.
func Disruptive(o *model.Observed, p *model.Plan) bool {
	return !p.DryRun && (p.Decision == model.Restart || p.Decision != model.Hold && o.Replaced)
}

// cut leaves a name that ends as names have to.
func cut(name string, most int) string { return strings.TrimRight(name[:min(len(name), most)], "-.") }

// name is short, and different for what is decided at different times: holds and dry runs are repeated by the hour at most, and requests that follow usage go to and fro in
// no less than two of plan.Defaults' FollowWindow.
func name(scaler string, o *model.Observed, p *model.Plan) string {
	repeat := time.Time{}
	switch {
	case p.Decision == model.Hold, p.DryRun:
		repeat = o.Now.Truncate(time.Hour)
	case p.Decision == model.Follow:
		repeat = o.Now.Truncate(5 * time.Minute)
	}
	from, to := p.From, outcomeSize(p)
	said := fmt.Sprint(o.Target, o.Component, p.Decision, p.DryRun, containers(from), containers(to), repeat.Unix(), o.Grown.Unix(), o.Shrunk.Unix())
	if from.Replicas > 0 {
		said += fmt.Sprintf(" in %d to %d", from.Replicas, to.Replicas)
	}
	if p.Source == model.OOMSource { // utilisation has another signal with every sample
		said += fmt.Sprint(p.Signal.Unix())
	}
	if p.Decision == model.Restart {
		said += fmt.Sprint(o.Restarted.Unix())
	}
	if p.Decision == model.Hold && p.Held != nil {
		said += p.Held.Guard
	}
	sum := sha256.Sum256([]byte(said))
	return fmt.Sprintf("%s-%s-%s", scaler, hex.EncodeToString(sum[:5]), cut(o.Component, 40))
}

// containers are what a size gives each of them, written as it always was: a name that changed with the program would be another decision.
func containers(s model.Size) any {
	return struct{ Requests, Limits model.Amounts }{s.Requests, s.Limits}
}

// Kills converts the observed OOM kills to their API form.
func Kills(o *model.Observed) []v1alpha1.OOMKill { return convert.KillsToAPI(o.Kills) }

func evidence(o *model.Observed, p *model.Plan) (all []v1alpha1.Evidence) {
	for _, k := range o.Kills {
		at := metav1.NewTime(k.At)
		e := v1alpha1.Evidence{Source: model.OOMSource, Pod: k.Pod, At: &at, Says: "OOM-killed at a memory limit of " + model.Short(model.Memory, k.Limit)}
		if k.Cause != "" {
			e.Source, e.Says = model.PressureSource, k.Describe()
		}
		all = append(all, e)
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		if n := len(pod.Usage); n > 0 {
			last := pod.Usage[n-1]
			at := metav1.NewTime(last.At)
			all = append(all, v1alpha1.Evidence{Source: "utilization", Pod: pod.Name, At: &at, Says: fmt.Sprintf(
				"uses %s of CPU and %s of memory (%d samples)", model.Short(model.CPU, last.CPU), model.Short(model.Memory, last.Memory), n),
				Uses: convert.SizeToAPI(model.Size{Requests: model.Amounts{CPU: last.CPU, Memory: last.Memory}}).Requests})
		}
	}
	all = append(all, profiled(o, p)...)
	if o.Metrics != "" {
		all = append(all, v1alpha1.Evidence{Source: "utilization", Says: o.Metrics})
	}
	if why := o.Probe.Problem(); why != "" {
		all = append(all, v1alpha1.Evidence{Source: "probe", Says: why})
	}
	if p.Decision == model.Restart {
		all = append(all, v1alpha1.Evidence{Source: "restart-debt", Says: p.Debt})
	}
	return all
}

// profiled is what the profile says, and for how long, of each resource that it knows.
func profiled(o *model.Observed, p *model.Plan) (all []v1alpha1.Evidence) {
	profile := &o.Profile
	at := metav1.NewTime(profile.LastSample)
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		known, spell := profile.Of(r), p.Idle.Of(r)
		if profile.Unknown != "" || known.Target == 0 {
			continue
		}
		says := fmt.Sprintf("%s %s recommends %s of %s (range %s to %s, %s without bounds), with history since "+
			"%s (%d%% missing)", profile.Name, profile.Algorithm,
			model.Short(r, known.Target), r, model.Short(r, known.Lower), model.Short(r, known.Upper), model.Short(r, known.Uncapped), minute(known.Since), known.Gaps)
		if !spell.Since.IsZero() {
			says += fmt.Sprintf("; at most %s since %s", model.Short(r, spell.Highest), minute(spell.Since))
		}
		if known.Says != "" {
			says += ": " + known.Says
		}
		all = append(all, v1alpha1.Evidence{Source: "profile", At: &at, Says: says})
	}
	return all
}

func minute(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

// Causes converts diagnosed causes to their API form.
func Causes(found []model.Cause) []v1alpha1.Cause { return convert.CausesToAPI(found) }
