package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

var migrationModes = map[string]v1alpha1.EtcdMigrationMode{
	"hot": v1alpha1.MigrationHot, "cold": v1alpha1.MigrationCold, "v2-to-v3": v1alpha1.MigrationV2ToV3,
}

// defaultSoak is the API's default.
const defaultSoak = time.Hour

// moveOptions are the flags that migrate and split share.
type moveOptions struct {
	soak             time.Duration
	dryRun, rollback bool
	waiting          cli.WaitOptions
}

func (m *moveOptions) register(f *pflag.FlagSet, dryRunUsage string) {
	cli.DurationVar(f, &m.soak, "soak", defaultSoak, "How long after the cutover a rollback stays possible.")
	f.BoolVar(&m.dryRun, "dry-run", false, dryRunUsage)
	f.BoolVar(&m.rollback, "rollback", false, "Return the clients to the source, with all that they have written since.")
	m.waiting.Register(f, time.Hour)
}

func (m *moveOptions) check(flags *pflag.FlagSet) error {
	for _, other := range []string{"dry-run", "soak", "mode", "max-pause"} {
		if m.rollback && flags.Changed(other) {
			return fmt.Errorf("--rollback and --%s cannot be combined", other)
		}
	}
	return nil
}

// durationIfSet returns the flag's value, or nil if the flag is not set, so that the API's default applies.
func durationIfSet(flags *pflag.FlagSet, name string, value time.Duration) *metav1.Duration {
	if !flags.Changed(name) {
		return nil
	}
	return &metav1.Duration{Duration: value}
}

type migrateOptions struct {
	moveOptions
	mode     string
	maxPause time.Duration
}

func migrateCommand(o *cli.Options) *cobra.Command {
	var m migrateOptions
	cmd := &cobra.Command{
		Use:   "migrate SOURCE TARGET",
		Short: "Move the data and the clients of an etcd cluster to an empty one",
		Long: `Move the data and the clients of an etcd cluster to an empty one.

This creates an EtcdMigration, and waits until the clients have moved. The source keeps its data.
The exit code is 1 if the migration is refused or stalls.`,
		Example: `  metapilot etcd migrate old new -n fleet --dry-run
  metapilot etcd migrate old new -n fleet --soak 24h
  metapilot etcd migrate old new -n fleet --rollback`,
		Args: cli.ExactArgs("SOURCE", "TARGET"),
	}
	m.register(cmd.Flags(), "Run the preflight checks and report what would move, without changing anything.")
	cmd.Flags().StringVar(&m.mode, "mode", "hot", "How to move the data: hot, cold or v2-to-v3.")
	cli.DurationVar(cmd.Flags(), &m.maxPause, "max-pause", 5*time.Second,
		"How long clients may be paused. For --mode cold the default is 10m.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		c, migration, err := m.start(cmd, o, args[0], args[1])
		if err == nil && m.waiting.Wait {
			cli.Progress(cmd)("Waiting for EtcdMigration " + migration.Name + ".")
			ctx, cancel := m.waiting.Context(cmd)
			defer cancel()
			migration, err = etcdops.AwaitMigration(ctx, c, migration, m.rollback, cli.Progress(cmd))
		}
		if err != nil {
			return cli.Result{}, err
		}
		return migrationResult(migration), nil
	})
}

func (m *migrateOptions) start(cmd *cobra.Command, o *cli.Options, from, to string) (client.Client, *v1alpha1.EtcdMigration, error) {
	mode, known := migrationModes[m.mode]
	switch err := m.check(cmd.Flags()); {
	case err != nil:
		return nil, nil, err
	case !known:
		return nil, nil, fmt.Errorf("invalid --mode %q: must be hot, cold or v2-to-v3", m.mode)
	case from == to:
		return nil, nil, errors.New("SOURCE and TARGET must differ")
	}
	c, source, err := connectCluster(cmd, o, from)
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
		Namespace: source.Namespace, GenerateName: from[:min(len(from), 50)] + "-",
		Spec: v1alpha1.EtcdMigrationSpec{
			Source: v1alpha1.EtcdClusterRef{Name: from}, Target: v1alpha1.EtcdClusterRef{Name: to}, Mode: mode, DryRun: m.dryRun,
			Soak: durationIfSet(cmd.Flags(), "soak", m.soak), MaxPause: durationIfSet(cmd.Flags(), "max-pause", m.maxPause),
		},
	}
	if err := c.Create(cmd.Context(), migration); err != nil {
		return nil, nil, fmt.Errorf("creating the EtcdMigration: %w", err)
	}
	return c, migration, nil
}

func migrationResult(m *v1alpha1.EtcdMigration) cli.Result {
	return cli.Result{Data: cli.WithKind(m), Text: func(out *render.Text) {
		s, size := m.Status, ""
		if s.Keys > 0 {
			size = fmt.Sprintf("%d keys, %s", s.Keys, check.FormatBytes(s.SizeBytes))
		}
		fields := []render.Field{
			cli.Field("EtcdMigration", m.Namespace+"/"+m.Name), cli.Field("Phase", s.Phase),
			cli.Field("Result", readyMessage(s.Conditions)), cli.Field("Data", size),
		}
		if cutover := cmp.Or(s.RollbackCutover, s.Cutover); cutover != nil {
			pause := ""
			if cutover.Pause != nil {
				pause = cutover.Pause.Duration.String()
			}
			fields = append(fields, cli.Field("Pause", pause),
				cli.Field("Revision", fmt.Sprintf("%d to %d", cutover.FromRevision, cutover.ToRevision)),
				cli.Field("Hash", cutover.Hash), cli.Field("Objects", cutover.Objects))
		}
		out.Fields("", fields...)
	}}
}
