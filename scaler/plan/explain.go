package plan

import (
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
)

// noteScaleDown stores the message about a drafted scale-down, given the verdict of the last guard that ran.
func (b *builder) noteScaleDown(d *draft, verdict *model.Verdict) {
	b.noteQueued(d, verdict)
	if b.downMessages == nil {
		b.downMessages = map[model.Resource]string{}
	}
	next := d.applyTo(b.obs.Size)
	if next == b.obs.Size || verdict.Guard == toleranceGuard {
		b.downMessages[d.resource] = verdict.Says
		return
	}
	step := fmt.Sprintf("%s -> %s saves %s", model.FormatAmount(d.resource, d.obs.Size.Amount(d.resource)),
		model.FormatAmount(d.resource, next.Amount(d.resource)), SavingOf(b.obs, b.obs.Size, next))
	if verdict.Held { // The guard blocks it, and Says is the reason.
		b.downMessages[d.resource] = fmt.Sprintf("%s, and waits for the %s guard: %s", step, verdict.Guard, verdict.Says)
		return
	}
	b.downMessages[d.resource] = step + ": " + d.reason
}

// scaleDownSummary describes, for each resource, the possible scale-down or why there is none.
func (b *builder) scaleDownSummary() string {
	if b.policy.Down == model.Off {
		return "mode.down is Off"
	}
	memoryResource, memory := model.Memory, b.scaleDownMessage(model.Memory)
	cpu, others := b.scaleDownMessage(model.CPU), ""
	if b.obs.Size.Amount(model.MemoryRequest) > 0 {
		if initial := b.obs.Initial.Limits.Memory; initial > 0 && b.obs.Size.Limits.Memory > initial {
			others = "; memory limit: " + memory
		}
		memoryResource, memory = model.MemoryRequest, b.scaleDownMessage(model.MemoryRequest)
	}
	if b.obs.Size.Replicas > 0 {
		others += "; replicas: " + b.scaleDownMessage(model.Replicas)
	}
	if memory == cpu && others == "" {
		return memory
	}
	return amountName(memoryResource, b.obs.Size) + ": " + memory + "; cpu request: " + cpu + others
}

// scaleDownMessage describes the drafted scale-down of a resource, or else the proposal that explains its absence.
func (b *builder) scaleDownMessage(r model.Resource) string {
	if step := b.downMessages[r]; step != "" {
		return step
	}
	message := ""
	for i := range b.plan.Proposals {
		switch proposal := &b.plan.Proposals[i]; {
		case proposal.Resource != r: // skip other resources
		case proposal.Floor && proposal.Value >= b.obs.Size.Amount(r): // A lower bound prevents the scale-down.
			return proposal.Says
		case proposal.Temporary && proposal.Value > 0: // a CPU boost
			return "a pod is short of CPU at the moment"
		case proposal.Value > b.obs.Size.Amount(r):
			return b.scaleUpProposedMessage(r)
		case proposal.Less: // A scale-down is proposed, but was not drafted.
			message = "another change takes priority"
		case strings.HasSuffix(proposal.Estimator, "-profile"), proposal.Estimator == "memory-request", r == model.Replicas:
			message = proposal.Says
		}
	}
	return message
}

// scaleUpProposedMessage explains why a resource is not scaled down while an increase is proposed for it.
func (b *builder) scaleUpProposedMessage(r model.Resource) string {
	if r == model.MemoryRequest && b.obs.Replaced {
		return "the request is below the usual usage, and is raised with the next scale-up that replaces the pods"
	}
	return "a scale-up is proposed"
}

// Saving is what a scale-down frees, summed over all affected pods.
type Saving struct {
	Pods             int
	Requests, Limits model.Amounts
}

// SavingOf returns the saving of a scale-down, which either removes replicas or shrinks all pods.
func SavingOf(o *model.Observed, from, to model.Size) Saving {
	pods := int64(o.Live())
	if removed := from.Replicas - to.Replicas; removed > 0 {
		pods, to = removed, model.Size{}
	}
	total := func(from, to model.Amounts) model.Amounts {
		return model.Amounts{CPU: pods * (from.CPU - to.CPU), Memory: pods * (from.Memory - to.Memory)}
	}
	return Saving{Pods: int(pods), Requests: total(from.Requests, to.Requests), Limits: total(from.Limits, to.Limits)}
}

// String formats the saving in cores and GiB.
func (s Saving) String() string {
	var parts []string
	if s.Requests.CPU > 0 {
		parts = append(parts, fmt.Sprintf("%.2f cores", float64(s.Requests.CPU)/1000))
	}
	if s.Requests.Memory > 0 {
		parts = append(parts, fmt.Sprintf("%.2f GiB", gib(s.Requests.Memory)))
	}
	if s.Limits.Memory > 0 {
		parts = append(parts, fmt.Sprintf("%.2f GiB of memory limits", gib(s.Limits.Memory)))
	}
	return fmt.Sprintf("%s in %d %s", strings.Join(parts, ", "), s.Pods, render.Plural(s.Pods, "pod", "pods"))
}

func gib(bytes int64) float64 { return float64(bytes) / (1 << 30) }

// Explain describes a plan in one line.
func Explain(p *model.Plan) string {
	if p.Decision == model.NoChange || p.Decision == model.Restart {
		return p.Reason
	}
	next := p.To
	if p.Decision == model.Hold { // The change is blocked, so describe the size that was wanted.
		next = p.Wants
	}
	var b strings.Builder
	for _, r := range resources {
		withLimit := r == model.MemoryRequest && p.Decision != model.Down && p.From.Limits.Memory != next.Limits.Memory
		if from, to := p.From.Amount(r), next.Amount(r); from != to && !withLimit {
			b.WriteString(amountName(r, p.From) + " " + model.FormatAmount(r, from) + " -> " + model.FormatAmount(r, to) + ": ")
		}
	}
	return b.String() + p.Reason
}

// amountName returns the name of a resource in messages.
func amountName(r model.Resource, size model.Size) string {
	switch {
	case r == model.Replicas:
		return "replicas"
	case r == model.CPU:
		return "cpu request"
	case r == model.Memory && size.Limits.Memory > 0:
		return "memory limit"
	}
	return "memory request"
}

// joinMessages joins two messages, unless one is a prefix of the other.
func joinMessages(a, b string) string {
	switch {
	case strings.HasPrefix(b, a):
		return b
	case strings.HasPrefix(a, b):
		return a
	}
	return a + "; " + b
}
