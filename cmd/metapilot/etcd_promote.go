package main

import (
	"bufio"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

// etcdPromoteOptions are the flags of a promotion.
type etcdPromoteOptions struct {
	force, dryRun, yes bool
	waiting            etcdWaitOptions
}

func etcdPromoteCommand(o *options) *cobra.Command {
	var p etcdPromoteOptions
	cmd := &cobra.Command{
		Use:   "promote MIRROR",
		Short: "Hand the standby of an EtcdMirror over to clients, and report the possible loss",
		Long: `Hand the standby of an EtcdMirror over to clients, and report the possible loss.

This ends the mirror for good, and also works while the source is unreachable. It does not stop the
source: stop its clients first. The exit code is 1 if the promotion is refused or stalls.`,
		Example: `  metapilot etcd promote prod-standby -n fleet --dry-run
  metapilot etcd promote prod-standby -n fleet --yes`,
		Args: exactArgs("MIRROR"),
	}
	p.waiting.register(cmd.Flags(), 15*time.Minute)
	cmd.Flags().BoolVar(&p.force, "force", false, "Promote a standby whose copy is incomplete or differs from the source.")
	cmd.Flags().BoolVar(&p.dryRun, "dry-run", false, "Report the possible loss, without changing anything.")
	cmd.Flags().BoolVarP(&p.yes, "yes", "y", false, "Skip the confirmation.")
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		c, namespace, err := o.connect()
		if err != nil {
			return result{}, err
		}
		m, err := etcdops.GetMirror(cmd.Context(), c, client.ObjectKey{Namespace: namespace, Name: args[0]})
		if err == nil {
			m, err = p.run(cmd, c, m)
		}
		if err != nil {
			return result{}, err
		}
		withKind(m)
		return result{data: m, text: func(out *render.Text) { writeEtcdMirror(out, m) }}, nil
	})
}

func (p *etcdPromoteOptions) run(cmd *cobra.Command, c client.Client, m *v1alpha1.EtcdMirror) (*v1alpha1.EtcdMirror, error) {
	if m.Status.Phase == v1alpha1.MirrorPromoted {
		return m, nil
	}
	if err := etcdops.CheckPromotable(m, p.force); err != nil || p.dryRun {
		return m, err
	}
	if !p.yes && !confirmPromotion(cmd, m) {
		return nil, fmt.Errorf("the promotion was not confirmed, and nothing has changed; type %s or pass --yes", m.Name)
	}
	if err := etcdops.RequestPromotion(cmd.Context(), c, m, p.force); err != nil || !p.waiting.wait {
		return m, err
	}
	etcdProgress(cmd)("Requested the promotion of EtcdMirror " + m.Name + ".")
	ctx, cancel := p.waiting.context(cmd)
	defer cancel()
	return etcdops.AwaitPromotion(ctx, c, m, etcdProgress(cmd))
}

// confirmPromotion reads in the background, because the process handles Ctrl-C itself and a read would outlast it.
func confirmPromotion(cmd *cobra.Command, m *v1alpha1.EtcdMirror) bool {
	fmt.Fprintf(cmd.ErrOrStderr(), "EtcdCluster %s will stop following %s for good. Make sure that no client writes to %[2]s.\n"+
		"Possible loss: %s.\nType the name of the mirror to continue: ",
		render.Sanitize(m.Spec.Target.Name), render.Sanitize(m.Spec.Source.Name), render.Sanitize(m.Status.PossibleLoss))
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // The end of the input confirms nothing.
		answers <- strings.TrimSpace(line)
	}()
	select {
	case answer := <-answers:
		return answer == m.Name
	case <-cmd.Context().Done():
		return false
	}
}

func writeEtcdMirror(out *render.Text, m *v1alpha1.EtcdMirror) {
	number := func(revision int64) string { return strings.TrimPrefix(fmt.Sprint(revision), "0") }
	s, syncedUntil := &m.Status, ""
	if s.SyncedUntil != nil {
		syncedUntil = formatTime(s.SyncedUntil.Time)
	}
	out.Fields("", field("EtcdMirror", m.Namespace+"/"+m.Name), field("Phase", s.Phase), field("Target", m.Spec.Target.Name),
		field("Mirrored revision", number(s.Revision)), field("Synced until", syncedUntil),
		field("Target revision", number(s.TargetRevision)), field("Possible loss", s.PossibleLoss))
}
