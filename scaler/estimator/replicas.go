package estimator

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// Seats is the source of what API servers say of the requests that they take at once.
const Seats = "seats"

// Replicas proposes one API server more, or one fewer, where their number is decided. More, where CPU cannot help and another server can: requests wait
// for a seat while CPU idles, or a server has all the CPU that it may have. Fewer, where one fewer would have been enough for all, through a whole window.
// Memory never calls for one, for each server keeps all that is watched; but it keeps one from going.
//
// It rests on what the others propose, so it is not one of All.
func Replicas(o *model.Observed, p *model.Policy, now *model.IdlePeriods, others []model.Proposal) model.Proposal {
	called := byNeed(o, p, now, others)
	if have := o.Size.Replicas; have < p.Replicas.Min && called.Value <= have {
		return another(o, "", time.Time{}, fmt.Sprintf("the replica count is %d, but replicas.min is %d",
			have, p.Replicas.Min))
	}
	return called
}

func byNeed(o *model.Observed, p *model.Policy, now *model.IdlePeriods, others []model.Proposal) model.Proposal {
	if !now.Crowded.IsZero() {
		return byCrowd(o, p, now.Crowded)
	}
	if calls := cramped(o, others); calls != nil {
		return byCPU(o, p, calls, others)
	}
	for i := range others {
		if one := &others[i]; one.Value > o.Size.Amount(one.Resource) && one.Resource != model.MemoryRequest {
			return abstain(model.Replicas, "a "+string(one.Resource)+" scale-up is proposed, so no replica is removed")
		}
	}
	return fewer(o, p, now)
}

func another(o *model.Observed, source string, signal time.Time, says string) model.Proposal {
	return model.Proposal{Resource: model.Replicas, Value: o.Size.Replicas + 1, Source: source, Signal: signal, Says: says}
}

// crowding: another server would help and more CPU would not, says the surest cause that says anything about CPU, and none contradicts it.
func crowding(causes []model.Cause) bool {
	i := slices.IndexFunc(causes, func(c model.Cause) bool { return c.CPU != "" })
	return i >= 0 && causes[i].CPU == model.CannotHelp && causes[i].Replicas == model.Helps && !elsewhere(causes)
}

// elsewhere: requests hold their seats for something that another server would only ask more of, such as a slow disk, however sure it is that seats are full.
func elsewhere(causes []model.Cause) bool {
	return slices.ContainsFunc(causes, func(c model.Cause) bool { return c.Of(model.Replicas) == model.CannotHelp })
}

// ReplicaDidNotHelp tells whether the server that was added last for requests without a seat does nothing for them. Its check has said so, and it is so still; and either the
// others could execute all that is executed now, or the trouble is elsewhere. One that is busy while more and more comes is not useless.
func ReplicaDidNotHelp(o *model.Observed, p *model.Policy, causes []model.Cause) bool {
	last, others := &o.Added, o.Size.Replicas-1
	if !last.Checked || last.Good || last.To.Replicas != o.Size.Replicas || others < max(p.Replicas.Min, int64(o.Asked), 1) {
		return false
	}
	return o.StillUnserved(last.Unserved) && carries(o, p, others) && (elsewhere(causes) || executes(o, others))
}

// AddedForSeats tells whether a decision adds an API server for requests that find no seat, whatever else grows with it.
func AddedForSeats(p *model.Plan) bool {
	return p.Decision == model.Up && p.To.Replicas > p.From.Replicas && slices.ContainsFunc(p.Proposals, func(one model.Proposal) bool {
		return one.Resource == model.Replicas && one.Source == Seats && one.Value > p.From.Replicas
	})
}

// byCrowd: a burst is over before a server has started.
func byCrowd(o *model.Observed, p *model.Policy, since time.Time) model.Proposal {
	if o.Now.Sub(since) < p.CPU.For {
		return abstain(model.Replicas, fmt.Sprintf("requests have been queued or rejected with 429 for less than %s "+
			"(sources.cpu.for)", model.ShortDuration(p.CPU.For)))
	}
	return another(o, Seats, since, fmt.Sprintf("requests have been queued or rejected with 429 since %s and more CPU "+
		"would not help; another API server adds APF seats",
		since.UTC().Format(time.TimeOnly)))
}

// cramped is the largest call for more CPU; nil if nobody calls for it. What others of its scale need, and what it had a while ago, is none.
func cramped(o *model.Observed, others []model.Proposal) (calls *model.Proposal) {
	most := o.Size.Requests.CPU
	for i := range others {
		one := &others[i]
		if one.Resource == model.CPU && one.Value > most && !one.Floor && !one.Back && one.Source != "size" {
			calls, most = one, one.Value
		}
	}
	return calls
}

// byCPU: a server that may still grow does so by itself, and one that is busier than the others is not helped by another one.
func byCPU(o *model.Observed, p *model.Policy, calls *model.Proposal, others []model.Proposal) model.Proposal {
	most, byNode := ceiling(o, p, calls, drafted(others))
	switch {
	case most == "", calls.Temporary && len(o.Boosts) > 0 && calls.Proven*100 <= boosted(o)*boost.UsageTrigger(o, p).Above:
		return abstain(model.Replicas, "the existing API servers can still get the CPU that they need")
	case byNode && peak(o.Pods, model.CPU) < worth && (o.Size.Limits.CPU == 0 || o.Size.Limits.CPU > worth):
		return abstain(model.Replicas, fmt.Sprintf("%s and needs more, but its usage is too low to justify another replica",
			most))
	case calls.Source == string(model.CPU) && o.Now.Sub(calls.Signal) < p.CPU.For:
		return abstain(model.Replicas, fmt.Sprintf("%s and has needed more for less than %s (sources.cpu.for)",
			most, model.ShortDuration(p.CPU.For)))
	}
	if share := together(o); share < p.CPUTarget {
		return abstain(model.Replicas, fmt.Sprintf("%s and needs more, but all replicas together use only %d%% of their "+
			"CPU requests; set goaway-chance in spec.apiServer.extraArgs to rebalance client connections", most, share))
	}
	return another(o, calls.Source, calls.Signal, most+" and needs more: "+calls.Says)
}

// drafted is the CPU that all proposals come to, whoever called for more: it is given as a whole, or not at all.
func drafted(others []model.Proposal) (most int64) {
	for i := range others {
		if one := &others[i]; one.Resource == model.CPU && !one.Floor {
			most = max(most, one.Value)
		}
	}
	return most
}

// worth is the use of CPU, in thousandths of a core, from which a server on a full node gets another one beside it: each keeps all that is watched in memory, and
// nodes fill up for all of their tenants at once.
const worth = 500

// ceiling says why a server cannot have the next step to the CPU that is called for, and whether that is its node; empty if it can.
func ceiling(o *model.Observed, p *model.Policy, calls *model.Proposal, called int64) (why string, byNode bool) {
	have := o.Size.Requests.CPU
	next := wholeCPU(min(called, have*p.MaxStep/100))
	if calls.Temporary { // a boost takes no steps, and ignores the last part up to a bound if that is within the tolerance
		have, next = boosted(o)*(100+p.Tolerance)/100, wholeCPU(called)
	}
	if most := p.Max.CPU; most > 0 {
		if have >= most {
			return "an API server has reached bounds.max.cpu", false
		}
		next = min(next, most)
	}
	for i := range o.Nodes {
		n := &o.Nodes[i]
		free := n.Free.CPU // which all of them there share, and others' pods take
		if calls.Temporary {
			free = boost.Lendable(free, nil)
		}
		for j := range o.Pods {
			pod := &o.Pods[j]
			if pod.Node != n.Name || pod.Terminating {
				continue
			}
			if free -= max(min(next, n.Allocatable.CPU)-pod.Size.Requests.CPU, coarsest); free < 0 {
				return "an API server has reached the free CPU capacity of node " + n.Name, true
			}
		}
	}
	return "", false
}

// boosted is the largest CPU request that a pod has now.
func boosted(o *model.Observed) int64 {
	request := o.Size.Requests.CPU
	for i := range o.Boosts {
		request = max(request, o.Boosts[i].CPU)
	}
	return request
}

// coarsest is what sizes of CPU are rounded to, in thousandths of a core.
const coarsest = 10

// together is what all servers use now, in percent of what they have requested.
func together(o *model.Observed) int64 {
	var used, have int64
	for i := range o.Pods {
		if pod := &o.Pods[i]; !pod.Terminating {
			have += boosted(o)
			if n := len(pod.Usage); n > 0 {
				used += pod.Usage[n-1].CPU
			}
		}
	}
	return used * 100 / max(have, 1)
}

// round is for how long it is remembered that all servers were needed: what comes once a week has come again by then.
const round = 8 * 24 * time.Hour

// fewer proposes one server fewer when the spell has lasted for the window, or says why not.
func fewer(o *model.Observed, p *model.Policy, now *model.IdlePeriods) model.Proposal {
	why, have, spell := "", o.Size.Replicas, &now.Replicas
	switch {
	case have <= p.Replicas.Min:
		why = fmt.Sprintf("replicas.min is %d", p.Replicas.Min)
	case have <= int64(o.Asked):
		why = fmt.Sprintf("spec.replicas of the TenantCluster is %d; lower or remove it to allow fewer", o.Asked)
	case !p.Profile:
		why = disabled("estimators.profile")
	case spell.Since.IsZero():
		why = busyAll(o, p)
	case o.Now.Sub(spell.Since) < p.DownWindow:
		why = fmt.Sprintf("a replica count of %d has been sufficient since %s; one is removed after %s (scaleDown.window)",
			spell.Highest, spell.Since.UTC().Format(time.DateTime), model.ShortDuration(p.DownWindow))
	case o.Now.Sub(now.Needed) < round:
		why = fmt.Sprintf("all replicas were needed at %s; they are kept for 8 days in case the peak is weekly",
			now.Needed.UTC().Format(time.DateTime))
	}
	if why != "" {
		return abstain(model.Replicas, why)
	}
	return model.Proposal{
		Resource: model.Replicas, Value: have - 1, Less: true, Source: "profile",
		Says: fmt.Sprintf("a replica count of %d would have covered the combined usage and APF seats since %s",
			spell.Highest, spell.Since.UTC().Format(time.DateTime)),
	}
}

// busyAll is why one server fewer would not be enough, or why that is not known.
func busyAll(o *model.Observed, p *model.Policy) string {
	for _, why := range [...]string{MissingUsage(o), MissingSeatMetrics(o)} {
		if why != "" {
			return why
		}
	}
	if p.Probe && o.Probe.Failing {
		return o.Probe.Problem()
	}
	if !carries(o, p, o.Size.Replicas-1) {
		return fmt.Sprintf("with one replica fewer, the others would use more than %d%% of their memory limit",
			p.Memory.Above)
	}
	return "one replica fewer would not cover the combined usage and APF seats"
}

// TrackReplicas notes what this look tells of their number: since when requests find no seat, when all servers were needed last, and for how long one fewer
// would have been enough. That begins anew with each step down: what was enough of larger servers says nothing about smaller ones.
func TrackReplicas(o *model.Observed, p *model.Policy, causes []model.Cause, next *model.IdlePeriods) {
	was, have := o.Idle.Replicas, o.Size.Replicas
	next.Crowded, next.Needed = crowded(o, causes), o.Idle.Needed
	switch {
	case !next.Crowded.IsZero():
		next.Needed = needed(o)
	case !p.Profile || have <= max(p.Replicas.Min, int64(o.Asked)):
	case blank(o, p) || MissingSeatMetrics(o) != "":
		next.Replicas = unseen(was, o.Now, p.DownWindow)
	default:
		need := enough(o, p)
		if need >= have {
			next.Needed = needed(o)
			return
		}
		if o.Shrunk.After(was.Since) || o.Regretted.After(was.Since) || was.Highest >= have {
			was = model.Idle{}
		}
		next.Replicas = goesOn(was, o.Now, need, p.DownWindow, o.Target)
	}
}

// crowded is since when more requests come than all API servers take at once, this look included; zero if that is not so.
func crowded(o *model.Observed, causes []model.Cause) time.Time {
	switch was := o.Idle.Crowded; {
	case !crowding(causes):
		return time.Time{}
	case was.IsZero() || was.After(o.Now):
		return o.Now
	default:
		return was
	}
}

// needed is now, or some hours ago: to note each look would be a write for each of them.
func needed(o *model.Observed) time.Time {
	if was := o.Idle.Needed; !was.After(o.Now) && o.Now.Sub(was) < 6*time.Hour {
		return was
	}
	return o.Now
}

// enough is the least number of servers that nobody would call for more of, by the most that each has used a moment ago, by a week's use where the profile
// knows it, by the memory that the clients of all take, and by the seats that are taken now.
func enough(o *model.Observed, p *model.Policy) int64 {
	var used int64
	for i := range o.Pods {
		if !o.Pods[i].Terminating {
			used += peak(o.Pods[i:i+1], model.CPU)
		}
	}
	n, known := o.Size.Replicas, o.Profile.CPU.UpperEstimate()*o.Size.Replicas
	most := cpuCeiling(o, p)
	for ; n > 1; n-- {
		each := max(ample(up(used, n-1), boost.UsageTrigger(o, p), p.CPUTarget), up(known, n-1))
		if each > most || !carries(o, p, n-1) || !seated(o, n-1) {
			break
		}
	}
	return n
}

// cpuCeiling is the most CPU that each server may need after another one is removed.
func cpuCeiling(o *model.Observed, p *model.Policy) int64 {
	if spikesAllowed(o, p, model.CPU) { // the request is the recommendation: it has no slack, and rises with the load
		return max(o.Size.Requests.CPU, cmp.Or(p.Max.CPU, max(o.Initial.Requests.CPU, worth)))
	}
	return o.Size.Requests.CPU
}

// absorbsRemoval reports whether the last scale-down removed a server, and the others use no more CPU than was planned
// for. Their requests then rise, and the removal stands.
func absorbsRemoval(o *model.Observed, p *model.Policy) bool {
	need := ample(peak(o.Pods, model.CPU), boost.UsageTrigger(o, p), p.CPUTarget)
	return o.Lowered.Reduced(model.Replicas, o.Size) && need <= cpuCeiling(o, p)
}

// carries: so many servers have memory for the clients of all, who connect anew and list again. What each of them keeps for itself is taken for a client's, too:
// nobody knows how much that is.
func carries(o *model.Observed, p *model.Policy, servers int64) bool {
	have := o.Size.Amount(model.Memory)
	return have == 0 || peak(o.Pods, model.Memory)*o.Size.Replicas*100 < have*servers*p.Memory.Above
}

// up is the share of each, rounded up.
func up(sum, n int64) int64 { return (sum + n - 1) / n }

// full is how much of a level's seats may be taken before requests wait, in percent (scaler/cause, SeatsFull).
const full = 90

// seated: so many servers have seats for all requests that are executed or wait now, and for a fifth more.
func seated(o *model.Observed, servers int64) bool {
	for i := range o.Pods {
		r := o.Pods[i].FreshReading(o.Now)
		if r == nil || r.APIServer == nil {
			continue
		}
		for j := range r.APIServer.Levels {
			l := &r.APIServer.Levels[j]
			executing, waiting := taken(o, l.Name)
			if l.Seats > 0 && (executing+waiting)*model.HeadroomPercent > l.Seats*float64(servers)*full {
				return false
			}
		}
	}
	return true
}

// executes: so many servers have seats for all requests that are executed now.
func executes(o *model.Observed, servers int64) bool {
	for i := range o.Pods {
		r := o.Pods[i].FreshReading(o.Now)
		if r == nil || r.APIServer == nil {
			return false
		}
		for j := range r.APIServer.Levels {
			l := &r.APIServer.Levels[j]
			if executing, _ := taken(o, l.Name); l.Seats > 0 && executing > l.Seats*float64(servers) {
				return false
			}
		}
	}
	return true
}

// taken are the seats of a priority level that requests take, and those that they wait for, in all servers.
func taken(o *model.Observed, level string) (executing, waiting float64) {
	for i := range o.Pods {
		r := o.Pods[i].FreshReading(o.Now)
		if r == nil || r.APIServer == nil {
			continue
		}
		for j := range r.APIServer.Levels {
			if l := &r.APIServer.Levels[j]; l.Name == level {
				executing, waiting = executing+l.Executing, waiting+l.Queued+l.Rejected
			}
		}
	}
	return executing, waiting
}

// MissingSeatMetrics is why nobody knows which seats are taken; empty if that is known.
func MissingSeatMetrics(o *model.Observed) string {
	for i := range o.Pods {
		pod := &o.Pods[i]
		if r := pod.FreshReading(o.Now); !pod.Terminating && (r == nil || r.APIServer == nil || len(r.APIServer.Levels) == 0) {
			return "no APF seat metrics for pod " + pod.Name
		}
	}
	return ""
}
