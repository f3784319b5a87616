package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

var etcdMigrationModes = map[string]v1alpha1.EtcdMigrationMode{
	"hot": v1alpha1.MigrationHot, "cold": v1alpha1.MigrationCold, "v2-to-v3": v1alpha1.MigrationV2ToV3,
}

// etcdMoveOptions are the flags that migrate and split share.
type etcdMoveOptions struct {
	soak             time.Duration
	dryRun, rollback bool
	waiting          etcdWaitOptions
}

func (m *etcdMoveOptions) register(f *pflag.FlagSet, dryRunUsage string) {
	durationVar(f, &m.soak, "soak", time.Hour, "How long after the cutover a rollback stays possible.")
	f.BoolVar(&m.dryRun, "dry-run", false, dryRunUsage)
	f.BoolVar(&m.rollback, "rollback", false, "Return the clients to the source, with all that they have written since.")
	m.waiting.register(f, time.Hour)
}

func (m *etcdMoveOptions) check(flags *pflag.FlagSet) error {
	for _, other := range []string{"dry-run", "soak", "mode", "max-pause"} {
		if m.rollback && flags.Changed(other) {
			return fmt.Errorf("--rollback and --%s cannot be combined", other)
		}
	}
	return nil
}

// givenDuration is nil for a flag that is not given, so that the API's default applies.
func givenDuration(flags *pflag.FlagSet, name string, value time.Duration) *metav1.Duration {
	if !flags.Changed(name) {
		return nil
	}
	return &metav1.Duration{Duration: value}
}

type etcdMigrateOptions struct {
	etcdMoveOptions
	mode     string
	maxPause time.Duration
}

func etcdMigrateCommand(o *options) *cobra.Command {
	var m etcdMigrateOptions
	cmd := &cobra.Command{
		Use:   "migrate SOURCE TARGET",
		Short: "Move the data and the clients of an etcd cluster to an empty one",
		Long: `Move the data and the clients of an etcd cluster to an empty one.

This creates an EtcdMigration, and waits until the clients have moved. The source keeps its data.
The exit code is 1 if the migration is refused or stalls.`,
		Example: `  metapilot etcd migrate old new -n fleet --dry-run
  metapilot etcd migrate old new -n fleet --soak 24h
  metapilot etcd migrate old new -n fleet --rollback`,
		Args: exactArgs("SOURCE", "TARGET"),
	}
	m.register(cmd.Flags(), "Run the preflight checks and report what would move, without changing anything.")
	cmd.Flags().StringVar(&m.mode, "mode", "hot", "How to move the data: hot, cold or v2-to-v3.")
	durationVar(cmd.Flags(), &m.maxPause, "max-pause", 5*time.Second, "How long clients may be paused. For --mode cold the default is 10m.")
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		c, migration, err := m.start(cmd, o, args[0], args[1])
		if err == nil && m.waiting.wait {
			etcdProgress(cmd)("Waiting for EtcdMigration " + migration.Name + ".")
			ctx, cancel := m.waiting.context(cmd)
			defer cancel()
			migration, err = etcdops.AwaitMigration(ctx, c, migration, m.rollback, etcdProgress(cmd))
		}
		if err != nil {
			return result{}, err
		}
		return etcdMigrationResult(migration), nil
	})
}

func (m *etcdMigrateOptions) start(cmd *cobra.Command, o *options, from, to string) (client.Client, *v1alpha1.EtcdMigration, error) {
	mode, known := etcdMigrationModes[m.mode]
	switch err := m.check(cmd.Flags()); {
	case err != nil:
		return nil, nil, err
	case !known:
		return nil, nil, fmt.Errorf("invalid --mode %q: must be hot, cold or v2-to-v3", m.mode)
	case from == to:
		return nil, nil, errors.New("SOURCE and TARGET must differ")
	}
	c, source, err := o.etcdCluster(cmd, from)
	if err != nil {
		return nil, nil, err
	}
	if m.rollback {
		migration, err := etcdops.RollBackMigration(cmd.Context(), c, source.Namespace, from, to)
		return c, migration, err
	}
	if _, err := etcdops.GetCluster(cmd.Context(), c, client.ObjectKey{Namespace: source.Namespace, Name: to}); err != nil {
		return nil, nil, err
	}
	migration := &v1alpha1.EtcdMigration{
		ObjectMeta: metav1.ObjectMeta{Namespace: source.Namespace, GenerateName: from[:min(len(from), 50)] + "-"},
		Spec: v1alpha1.EtcdMigrationSpec{
			Source: v1alpha1.EtcdClusterRef{Name: from}, Target: v1alpha1.EtcdClusterRef{Name: to}, Mode: mode, DryRun: m.dryRun,
			Soak: givenDuration(cmd.Flags(), "soak", m.soak), MaxPause: givenDuration(cmd.Flags(), "max-pause", m.maxPause),
		},
	}
	if err := c.Create(cmd.Context(), migration); err != nil {
		return nil, nil, fmt.Errorf("creating the EtcdMigration: %w", err)
	}
	return c, migration, nil
}

func etcdMigrationResult(m *v1alpha1.EtcdMigration) result {
	return result{data: withKind(m), text: func(out *render.Text) {
		s, size, cutover := m.Status, "", m.Status.Cutover
		if s.Keys > 0 {
			size = fmt.Sprintf("%d keys, %s", s.Keys, check.FormatBytes(s.SizeBytes))
		}
		fields := []render.Field{
			field("EtcdMigration", m.Namespace+"/"+m.Name), field("Phase", s.Phase),
			field("Result", etcdReadyMessage(s.Conditions)), field("Data", size),
		}
		if s.RollbackCutover != nil {
			cutover = s.RollbackCutover
		}
		if cutover != nil {
			pause := ""
			if cutover.Pause != nil {
				pause = cutover.Pause.Duration.String()
			}
			fields = append(fields, field("Pause", pause),
				field("Revision", fmt.Sprintf("%d to %d", cutover.FromRevision, cutover.ToRevision)),
				field("Hash", cutover.Hash), field("Objects", cutover.Objects))
		}
		out.Fields("", fields...)
	}}
}
