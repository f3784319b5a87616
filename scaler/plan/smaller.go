package plan

import (
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/scaler/model"
)

// lessens notes what became of a step down.
func (c *conclusion) lessens(d *draft, last *model.Verdict) {
	c.queues(d, last)
	if c.less == nil {
		c.less = map[model.Resource]string{}
	}
	next := d.size(c.o.Size)
	if next == c.o.Size || last.Guard == tolerance {
		c.less[d.resource] = last.Says
		return
	}
	step := fmt.Sprintf("%s -> %s saves %s", model.Short(d.resource, d.o.Size.Amount(d.resource)), model.Short(d.resource, next.Amount(d.resource)),
		SavingOf(c.o, c.o.Size, next))
	if last.Held {
		c.less[d.resource] = fmt.Sprintf("%s, and waits for the %s guard: %s", step, last.Guard, last.Says)
		return
	}
	c.less[d.resource] = step + ": " + d.reason
}

// smaller says of each resource by how much it could be smaller, or why it could not.
func (c *conclusion) smaller() string {
	if c.p.Down == model.Off {
		return "mode.down is Off"
	}
	of, memory, cpu, others := model.Memory, c.whyNot(model.Memory), c.whyNot(model.CPU), ""
	if c.o.Size.Amount(model.MemoryRequest) > 0 {
		if initial := c.o.Initial.Limits.Memory; initial > 0 && c.o.Size.Limits.Memory > initial {
			others = "; memory limit: " + memory
		}
		of, memory = model.MemoryRequest, c.whyNot(model.MemoryRequest)
	}
	if c.o.Size.Replicas > 0 {
		others += "; replicas: " + c.whyNot(model.Replicas)
	}
	if memory == cpu && others == "" {
		return memory
	}
	return amountName(of, c.o.Size) + ": " + memory + "; cpu request: " + cpu + others
}

// whyNot is what keeps one resource from shrinking, or what became of its step down.
func (c *conclusion) whyNot(r model.Resource) string {
	if step := c.less[r]; step != "" {
		return step
	}
	says := ""
	for i := range c.plan.Proposals {
		switch one := &c.plan.Proposals[i]; {
		case one.Resource != r:
		case one.Floor && one.Value >= c.o.Size.Amount(r):
			return one.Says
		case one.Temporary && one.Value > 0:
			return "a pod is short of CPU at the moment"
		case one.Value > c.o.Size.Amount(r):
			return c.tooSmall(r)
		case one.Less:
			says = "another change takes priority"
		case strings.HasSuffix(one.Estimator, "-profile"), one.Estimator == "memory-request", r == model.Replicas:
			says = one.Says
		}
	}
	return says
}

// tooSmall explains why a resource for which more is proposed is not scaled down.
func (c *conclusion) tooSmall(r model.Resource) string {
	if r == model.MemoryRequest && c.o.Replaced {
		return "the request is below the usual usage, and is raised with the next scale-up that replaces the pods"
	}
	return "a scale-up is proposed"
}

// Saving is what a smaller size leaves to others, over all pods of a component.
type Saving struct {
	Pods             int
	Requests, Limits model.Amounts
}

// SavingOf is what the component's pods have less of with another size. One that goes leaves all that it has; no step makes pods both fewer and smaller.
func SavingOf(o *model.Observed, from, to model.Size) Saving {
	if gone := from.Replicas - to.Replicas; gone > 0 {
		from.Requests, from.Limits = model.Amounts{CPU: gone * from.Requests.CPU, Memory: gone * from.Requests.Memory}, model.Amounts{CPU: gone * from.Limits.CPU, Memory: gone * from.Limits.Memory}
		return Saving{Pods: int(gone), Requests: from.Requests, Limits: from.Limits}
	}
	s := Saving{Pods: o.Live()}
	n := int64(s.Pods)
	s.Requests = model.Amounts{CPU: n * (from.Requests.CPU - to.Requests.CPU), Memory: n * (from.Requests.Memory - to.Requests.Memory)}
	s.Limits = model.Amounts{CPU: n * (from.Limits.CPU - to.Limits.CPU), Memory: n * (from.Limits.Memory - to.Limits.Memory)}
	return s
}

// String says it in cores and GiB.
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
	pods := "pods"
	if s.Pods == 1 {
		pods = "pod"
	}
	return fmt.Sprintf("%s in %d %s", strings.Join(parts, ", "), s.Pods, pods)
}

func gib(bytes int64) float64 { return float64(bytes) / (1 << 30) }
