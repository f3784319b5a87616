package model

import "time"

// RecordInterval is how often an unchanged dry run or blocked scale-up is recorded.
const RecordInterval = time.Hour

// including returns an unapplied scale-up with the largest amounts that it and its recent predecessor have asked for.
// Recommendations that alternate, such as more CPU and much more memory, are then not recorded at every turn.
func (d Decided) including(previous *Decided) Decided {
	unapplied := d.Decision == Hold || d.Decision == Up && d.DryRun
	sameKind := d.Decision == previous.Decision && d.DryRun == previous.DryRun && d.Guard == previous.Guard
	if unapplied && sameKind && d.From == previous.From && d.At.Sub(previous.At) < RecordInterval {
		d.To.Requests = d.To.Requests.atLeast(previous.To.Requests)
		d.To.Limits = d.To.Limits.atLeast(previous.To.Limits)
		d.To.Replicas = max(d.To.Replicas, previous.To.Replicas)
	}
	return d
}

func (a Amounts) atLeast(b Amounts) Amounts {
	return Amounts{CPU: max(a.CPU, b.CPU), Memory: max(a.Memory, b.Memory)}
}
