package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	coordinationv1 "k8s.io/api/coordination/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

func explain(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain TENANT",
		Short: "Say of each component why it has its size, why not a smaller one, and what is held and until when",
		Args:  one,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, namespace, err := o.connect()
			if err != nil {
				return err
			}
			return showExplanation(cmd.Context(), cmd.OutOrStdout(), c, o, namespace, args[0])
		},
	}
	cmd.AddCommand(explainProfile(o), explainPolicy(o))
	return cmd
}

// scalerOf finds the ClusterScaler that looks after a tenant, or the one of that name that looks after workloads.
func scalerOf(ctx context.Context, c client.Client, namespace, tenant string) (*v1alpha1.ClusterScaler, error) {
	var meant *v1alpha1.ClusterScaler
	for next := ""; ; {
		var some v1alpha1.ClusterScalerList
		if err := c.List(ctx, &some, client.InNamespace(namespace), client.Limit(page), client.Continue(next)); err != nil {
			return nil, fmt.Errorf("listing ClusterScalers: %w; is Metapilot installed in this cluster?", err)
		}
		for i := range some.Items {
			if one := &some.Items[i]; called(one) == tenant && (meant == nil || rather(one, meant)) {
				meant = one
			}
		}
		if next = some.Continue; next == "" {
			if meant != nil {
				return meant, nil
			}
			return nil, fmt.Errorf("no ClusterScaler in namespace %s looks after tenant %s, so its size stays as it is: create one of the same name with an empty spec", namespace, tenant)
		}
	}
}

// called is the name by which people ask for it: that of its tenant, or its own if it looks after workloads.
func called(cs *v1alpha1.ClusterScaler) string { return cmp.Or(scaler.TenantOf(cs), cs.Name) }

// rather tells which of two of the same name is meant: the one that looks after a tenant, or else the older one, for only that one acts.
func rather(one, than *v1alpha1.ClusterScaler) bool {
	if a, b := scaler.TenantOf(one) != "", scaler.TenantOf(than) != ""; a != b {
		return a
	}
	return scaler.Older(one, than)
}

func showExplanation(ctx context.Context, out io.Writer, c client.Client, o *options, namespace, tenant string) error {
	cs, err := scalerOf(ctx, c, namespace, tenant)
	if err != nil {
		return err
	}
	last, err := listRecords(ctx, c, namespace, cs.Name)
	if err != nil {
		return err
	}
	silence, err := silence(ctx, c, o.system)
	writeExplanation(out, cs, last, silence, time.Now())
	if err != nil {
		fmt.Fprintf(out, "\nwhether a cluster-scaler works cannot be told: %v\n", err)
	}
	return nil
}

// silence is for how long the cluster-scaler has not been heard of, if that is longer than its lease.
func silence(ctx context.Context, c client.Client, namespace string) (time.Duration, error) {
	var lease coordinationv1.Lease
	if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: actuator.Owner}, &lease); err != nil {
		return 0, err
	}
	if lease.Spec.RenewTime == nil || lease.Spec.LeaseDurationSeconds == nil {
		return 0, nil
	}
	quiet := time.Since(lease.Spec.RenewTime.Time)
	if quiet < 2*time.Duration(*lease.Spec.LeaseDurationSeconds)*time.Second {
		return 0, nil
	}
	return quiet, nil
}

// writeExplanation says all that is known of a tenant's sizes. Silence is for how long no cluster-scaler was heard of.
func writeExplanation(out io.Writer, cs *v1alpha1.ClusterScaler, newestFirst []v1alpha1.ScalingRecord, silence time.Duration, now time.Time) {
	fmt.Fprintf(out, "%s/%s  %s\n", cs.Namespace, called(cs), modeWords(cs.Status.Mode))
	if pause := cs.Spec.Pause; pause != nil {
		fmt.Fprintln(out, pauseWords(pause, now))
	}
	fmt.Fprint(out, outdated(cs, silence))
	if len(cs.Status.Policy) > 0 {
		fmt.Fprintf(out, "its policy is not that of the defaults alone: metapilot -n %s explain policy %s\n", cs.Namespace, cs.Name)
	}
	if probe := cs.Status.Probe; probe != nil {
		fmt.Fprintln(out, probeWords(probe, now))
	}
	writeFaults(out, cs.Status.Conditions)
	for i := range cs.Status.Components {
		explainComponent(out, cs, &cs.Status.Components[i], newestFirst, now)
	}
}

// outdated is a line that says so where the status is not of now; empty if it is.
func outdated(cs *v1alpha1.ClusterScaler, silence time.Duration) string {
	switch {
	case silence > 0:
		return fmt.Sprintf("NO CLUSTER-SCALER HAS WORKED FOR %s: nothing is rescued, and what follows is from before\n", duration.HumanDuration(silence))
	case apimeta.FindStatusCondition(cs.Status.Conditions, v1alpha1.ReadyCondition) == nil:
		return "the cluster-scaler has not looked at it yet; does it run?\n"
	case cs.Status.ObservedGeneration != cs.Generation:
		return "its spec has changed, and the cluster-scaler has not looked at it since\n"
	}
	return ""
}

// writeFaults says what is wrong by the conditions, each message once.
func writeFaults(out io.Writer, all []metav1.Condition) {
	said := map[string]bool{}
	for _, c := range all {
		wrong := (c.Status == metav1.ConditionTrue) == (c.Type == v1alpha1.StalledCondition) && c.Type != v1alpha1.ReconcilingCondition
		if wrong && !said[c.Message] {
			fmt.Fprintf(out, "%s: %s\n", c.Reason, c.Message)
		}
		said[c.Message] = said[c.Message] || wrong
	}
}

func probeWords(p *v1alpha1.ProbeStatus, now time.Time) string {
	since := ""
	if p.Since != nil {
		since = " for " + duration.HumanDuration(now.Sub(p.Since.Time))
	}
	switch p.State {
	case v1alpha1.ProbeAnswers:
		return "probe: answered" + since
	case v1alpha1.ProbeFailing:
		return "PROBE FAILS" + since + ": " + p.Says
	case v1alpha1.ProbeUnknown:
		return "probe: not known: " + p.Says
	case v1alpha1.ProbeOff:
	}
	return p.Says
}

func pauseWords(p *v1alpha1.Pause, now time.Time) string {
	switch {
	case p.Until == nil:
		return "paused: " + p.Reason
	case now.Before(p.Until.Time):
		return fmt.Sprintf("paused until %s: %s", p.Until.UTC().Format(time.RFC3339), p.Reason)
	}
	return fmt.Sprintf("its pause ended at %s", p.Until.UTC().Format(time.RFC3339))
}

func explainComponent(out io.Writer, cs *v1alpha1.ClusterScaler, c *v1alpha1.ScaledComponent, newestFirst []v1alpha1.ScalingRecord, now time.Time) {
	fmt.Fprintf(out, "\n%s\n", c.Name)
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	say := func(what, text string) {
		if text != "" {
			fmt.Fprintf(w, "  %s\t%s\n", what, text)
		}
	}
	say("mode", ownMode(cs, c.Name))
	say("size", sizeWords(c.Size))
	say("override", overrideWords(cs, c.Name, now))
	say("autoscaler", c.Autoscaler)
	say("not yet", c.Waits)
	say("why", whyThisSize(c, newestFirst, now))
	if h := c.Held; h == nil || !strings.HasSuffix(c.Says, h.Reason) { // which "held" says in full
		say("now", c.Says)
	}
	if h := c.Held; h != nil {
		say("held", heldWords(h, c.Causes))
	}
	for i := range c.Causes {
		say("cause", causeWords(&c.Causes[i]))
	}
	say("usage unknown", c.UsageUnknown)
	say("not smaller", c.WhyNotSmaller)
	say("too large", idleWords(c.Idle, now))
	say("would be done", rehearsed(c, newestFirst, now))
	say("restart debt", c.RestartDebt)
	for _, k := range c.Kills {
		say(killLine(&k, now))
	}
	w.Flush()
}

// killLine is the label and the text of one termination.
func killLine(k *v1alpha1.OOMKill, now time.Time) (label, text string) {
	ago := duration.HumanDuration(now.Sub(k.Time.Time))
	if k.Cause == "" {
		return "OOM kill", fmt.Sprintf("%s ago, %s at %s", ago, k.Pod, model.Short(model.Memory, k.Limit))
	}
	kill := model.Kill{Limit: k.Limit, Cause: model.KillCause(k.Cause), Used: k.Used}
	return "out of memory", fmt.Sprintf("%s ago, %s %s", ago, k.Pod, kill.Describe())
}

func causeWords(c *v1alpha1.Cause) string {
	text := fmt.Sprintf("%s (%d%% sure): %s", c.Type, c.ConfidencePercent, c.Says)
	if c.Helps != "" {
		text += ". What would help: " + c.Helps
	}
	return text
}

// idleWords are for how long less than it has was needed, and how much at most.
func idleWords(idle *v1alpha1.Idle, now time.Time) string {
	if idle == nil {
		return ""
	}
	var all []string
	for _, one := range [...]struct {
		of model.Resource
		is *v1alpha1.IdleResource
	}{{model.Memory, idle.Memory}, {model.CPU, idle.CPU}, {model.Replicas, idle.Replicas}} {
		if one.is != nil {
			highest := one.is.Highest.Value()
			if one.of == model.CPU {
				highest = one.is.Highest.MilliValue()
			}
			all = append(all, fmt.Sprintf("%s for %s, at most %s needed", one.of, duration.HumanDuration(now.Sub(one.is.Since.Time)), model.Short(one.of, highest)))
		}
	}
	return strings.Join(all, "; ")
}

// stands is how long a dry run stands that is told once an hour.
const stands = 2 * time.Hour

// rehearsed is the step down that a dry run has left out, if nothing was decided since.
func rehearsed(c *v1alpha1.ScaledComponent, newestFirst []v1alpha1.ScalingRecord, now time.Time) string {
	for i := range newestFirst {
		r := &newestFirst[i]
		if r.Spec.Component != c.Name || r.Spec.TargetUID != c.TargetUID {
			continue
		}
		if !r.Spec.DryRun || r.Spec.Decision != v1alpha1.DecisionDown || now.Sub(r.Spec.DecidedAt.Time) > stands {
			return ""
		}
		text := sizeWords(r.Spec.To)
		if s := r.Spec.Saving; s != nil {
			text += "; saves " + savingWords(s)
		}
		return fmt.Sprintf("%s (dry run %s ago; record %s)", text, duration.HumanDuration(now.Sub(r.Spec.DecidedAt.Time)), r.Name)
	}
	return ""
}

// ownMode is the mode of a component that has another one than the others.
func ownMode(cs *v1alpha1.ClusterScaler, component string) string {
	own := cs.Status.Mode
	for _, v := range cs.Status.Policy {
		switch {
		case v.Component != component:
		case v.Field == "mode.up":
			own.Up = v1alpha1.ModeType(v.Value)
		case v.Field == "mode.down":
			own.Down = v1alpha1.ModeType(v.Value)
		}
	}
	if own == cs.Status.Mode {
		return ""
	}
	return modeWords(own)
}

func modeWords(m v1alpha1.ScalingMode) string {
	return fmt.Sprintf("up %s, down %s", orDash(string(m.Up)), orDash(string(m.Down)))
}

// whyThisSize is the newest decision that was carried out.
func whyThisSize(c *v1alpha1.ScaledComponent, newestFirst []v1alpha1.ScalingRecord, now time.Time) string {
	for i := range newestFirst {
		r := &newestFirst[i]
		changed := r.Spec.Decision == v1alpha1.DecisionUp || r.Spec.Decision == v1alpha1.DecisionDown || r.Spec.Decision == v1alpha1.DecisionFollow || r.Spec.Decision == v1alpha1.DecisionRevert
		if r.Spec.Component == c.Name && r.Spec.TargetUID == c.TargetUID && changed && !r.Spec.DryRun && r.Status.Phase != v1alpha1.PhaseFailed && r.Status.Phase != "" {
			return fmt.Sprintf("%s (%s ago; %s: %s; record %s)", r.Spec.Reason, duration.HumanDuration(now.Sub(r.Spec.DecidedAt.Time)), r.Status.Phase, r.Status.Message, r.Name)
		}
	}
	return "the preset's, or what somebody else has written: the cluster-scaler has not changed it"
}

// heldWords leave out what is said of a cause, which follows.
func heldWords(h *v1alpha1.HeldChange, causes []v1alpha1.Cause) string {
	text := h.Guard + ": " + h.Reason
	for i := range causes {
		if before, _, found := strings.Cut(text, ": "+causes[i].Says); found {
			text = before
		}
	}
	if wants := sizeWords(h.Wants); wants != "" {
		text += "; it would be " + wants
	}
	if h.Until != nil {
		text += ", until " + h.Until.UTC().Format(time.RFC3339)
	}
	return text
}

func sizeWords(s v1alpha1.Size) string {
	size := plan.SizeOf(s)
	text := fmt.Sprintf("requests %s %s", model.Short(model.CPU, size.Requests.CPU), model.Short(model.Memory, size.Requests.Memory))
	if size.Limits.CPU > 0 {
		text += ", CPU limit " + model.Short(model.CPU, size.Limits.CPU)
	}
	if size.Limits.Memory > 0 {
		text += ", memory limit " + model.Short(model.Memory, size.Limits.Memory)
	}
	switch n := size.Replicas; {
	case n == 1:
		text += ", in 1 pod"
	case n > 1:
		text += fmt.Sprintf(", in %d pods", n)
	}
	return text
}
