package etcd

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

type promoteOptions struct {
	force, dryRun, yes bool
	waiting            cli.WaitOptions
}

func promoteCommand(o *cli.Options) *cobra.Command {
	var p promoteOptions
	cmd := &cobra.Command{
		Use:   "promote MIRROR",
		Short: "Hand the standby of an EtcdMirror over to clients, and report the possible loss",
		Long: `Hand the standby of an EtcdMirror over to clients, and report the possible loss.

This ends the mirror for good, and also works while the source is unreachable. It does not stop the
source: stop its clients first. The exit code is 1 if the promotion is refused or stalls.`,
		Example: `  metapilot etcd promote prod-standby -n fleet --dry-run
  metapilot etcd promote prod-standby -n fleet --yes`,
		Args: cli.ExactArgs("MIRROR"),
	}
	p.waiting.Register(cmd.Flags(), 15*time.Minute)
	cmd.Flags().BoolVar(&p.force, "force", false,
		"Promote even if the copy is incomplete or differs from the source, or if the promotion could stall after the learner has stopped.")
	cmd.Flags().BoolVar(&p.dryRun, "dry-run", false, "Report the possible loss, without changing anything.")
	cmd.Flags().BoolVarP(&p.yes, "yes", "y", false, "Skip the confirmation.")
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		m, err := etcdops.GetMirror(cmd.Context(), c, key)
		if err == nil {
			m, err = p.run(cmd, c, m)
		}
		if err != nil {
			return cli.Result{}, err
		}
		return cli.Result{Data: cli.WithKind(m), Text: func(out *render.Text) { writeMirror(out, m) }}, nil
	})
}

func (p *promoteOptions) run(cmd *cobra.Command, c client.Client, m *v1alpha1.EtcdMirror) (*v1alpha1.EtcdMirror, error) {
	if m.Status.Phase == v1alpha1.MirrorPromoted {
		return m, nil
	}
	if err := etcdops.CheckPromotable(m, p.force); err != nil || p.dryRun {
		return m, err
	}
	if !p.yes && !confirmPromotion(cmd, m) {
		return nil, fmt.Errorf("the promotion was not confirmed, and nothing has changed; type %s or pass --yes", m.Name)
	}
	if err := etcdops.RequestPromotion(cmd.Context(), c, m, p.force); err != nil || !p.waiting.Wait {
		return m, err
	}
	cli.Progress(cmd)("Requested the promotion of EtcdMirror " + m.Name + ".")
	ctx, cancel := p.waiting.Context(cmd)
	defer cancel()
	return etcdops.AwaitPromotion(ctx, c, m, cli.Progress(cmd))
}

func confirmPromotion(cmd *cobra.Command, m *v1alpha1.EtcdMirror) bool {
	fmt.Fprintf(cmd.ErrOrStderr(), "EtcdCluster %s will stop following %s for good. Make sure that no client writes to %[2]s.\n"+
		"Possible loss: %s.\nType the name of the mirror to continue: ",
		render.Sanitize(m.Spec.Target.Name), render.Sanitize(m.Spec.Source.Name), render.Sanitize(m.Status.PossibleLoss))
	return confirmByName(cmd, m.Name)
}

func writeMirror(out *render.Text, m *v1alpha1.EtcdMirror) {
	s := &m.Status
	var risk string
	if c := apimeta.FindStatusCondition(s.Conditions, v1alpha1.PromotableCondition); c != nil && c.Status != metav1.ConditionTrue &&
		s.Phase == v1alpha1.MirrorMirroring {
		risk = c.Message
	}
	out.Fields("", cli.Field("EtcdMirror", m.Namespace+"/"+m.Name), cli.Field("Phase", s.Phase), cli.Field("Target", m.Spec.Target.Name),
		cli.Field("Mirrored revision", formatNonZero("%d", s.Revision)), cli.Field("Synced until", formatTime(s.SyncedUntil)),
		cli.Field("Target revision", formatNonZero("%d", s.TargetRevision)), cli.Field("Possible loss", s.PossibleLoss),
		cli.Field("Not promotable", risk),
		cli.Field("Stalled", cmp.Or(apimeta.FindStatusCondition(s.Conditions, v1alpha1.StalledCondition), &metav1.Condition{}).Message))
}
