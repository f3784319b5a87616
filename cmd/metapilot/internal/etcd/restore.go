package etcd

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

// pointInTime selects a point in a backup.
type pointInTime struct {
	revision int64
	time     string
}

func (p *pointInTime) register(flags *pflag.FlagSet) {
	flags.Int64Var(&p.revision, "revision", 0, "Revision in the backup. Without it and --time, the latest is used.")
	flags.StringVar(&p.time, "time", "", "Use the last revision at or before this time, such as 2026-01-31T09:30:00Z.")
}

// parse returns the time, or zero if there is none. An empty or zero flag is an error, so that an unset shell variable
// does not select the latest revision.
func (p *pointInTime) parse(flags *pflag.FlagSet) (time.Time, error) {
	switch {
	case flags.Changed("revision") && flags.Changed("time"):
		return time.Time{}, errors.New("--revision and --time cannot be combined")
	case flags.Changed("revision") && p.revision < 1:
		return time.Time{}, fmt.Errorf("invalid --revision %d: must be positive", p.revision)
	case !flags.Changed("time"):
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339, p.time)
	if err != nil || t.IsZero() {
		return t, fmt.Errorf("invalid --time %q: must be an RFC 3339 time such as 2026-01-31T09:30:00Z", p.time)
	}
	return t, nil
}

type restoreOptions struct {
	backup                       v1alpha1.RestoreFromBackup
	point                        pointInTime
	member                       string
	survivor, empty, dryRun, yes bool
	all                          bool
	waiting                      cli.WaitOptions
}

func restoreCommand(o *cli.Options) *cobra.Command {
	var r restoreOptions
	cmd := &cobra.Command{
		Use:   "restore CLUSTER",
		Short: "Restore an etcd cluster from its backup, or recover from lost quorum",
		Long: `Restore an etcd cluster from its backup, or recover from lost quorum.

This creates an EtcdRestore, after a confirmation unless it is a dry run. Nothing is stopped until
the source has been verified. The exit code is 1 if the restore is refused, fails or stalls.`,
		Example: `  metapilot etcd restore demo -n fleet --time 2026-01-31T09:30:00Z --dry-run
  metapilot etcd restore demo -n fleet --revision 48210
  metapilot etcd restore demo -n fleet --survivor --yes`,
		Args: cli.ExactArgs("CLUSTER"),
	}
	r.register(cmd.Flags())
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		spec, err := r.spec(cmd.Flags())
		if err != nil {
			return cli.Result{}, err
		}
		c, ec, err := connectCluster(cmd, o, args[0])
		if err != nil {
			return cli.Result{}, err
		}
		if r.all {
			return r.runAll(cmd, c, ec, spec)
		}
		er, err := r.run(cmd, c, ec, spec)
		if err != nil {
			return cli.Result{}, err
		}
		return cli.Result{Data: cli.WithKind(er), Text: func(out *render.Text) { writeRestore(out, er) }}, nil
	})
}

func (r *restoreOptions) register(f *pflag.FlagSet) {
	addBackupFlag(f, &r.backup.Name)
	r.point.register(f)
	r.waiting.Register(f, time.Hour)
	f.BoolVar(&r.backup.AllowForeign, "allow-foreign", false, "Accept the backup of another cluster.")
	f.BoolVar(&r.backup.UseSourceCredentials, "use-source-credentials", false, "Give a new tenant the CAs of the backup's tenant.")
	f.BoolVar(&r.backup.CredentialsOnly, "credentials-only", false, "Restore lost CAs and keys, and leave etcd as it is.")
	f.BoolVar(&r.survivor, "survivor", false, "Recover from lost quorum with the data of one member, instead of a backup.")
	f.StringVar(&r.member, "member", "", "Member to use with --survivor. Defaults to the one with the most recent data.")
	f.BoolVar(&r.empty, "empty", false, "Discard the data and start again without any.")
	f.BoolVar(&r.dryRun, "dry-run", false, "Verify the source and report what would be restored, without changing anything.")
	f.BoolVar(&r.all, "all", false, "Restore the main etcd and all dedicated etcds of the tenant CLUSTER from their backups.")
	f.BoolVarP(&r.yes, "yes", "y", false, "Skip the confirmation.")
}

// restoreConflicts lists the flags that have no meaning together with another.
var restoreConflicts = map[string][]string{
	"all":              {"survivor", "empty", "backup", "revision", "credentials-only"},
	"survivor":         {"empty", "backup", "revision", "time", "allow-foreign", "credentials-only"},
	"empty":            {"backup", "revision", "time", "allow-foreign", "credentials-only"},
	"credentials-only": {"revision", "time", "allow-foreign"},
}

func (r *restoreOptions) spec(flags *pflag.FlagSet) (*v1alpha1.EtcdRestoreSpec, error) {
	for name, others := range restoreConflicts {
		for _, other := range others {
			if flags.Changed(name) && flags.Changed(other) {
				return nil, fmt.Errorf("--%s and --%s cannot be combined", name, other)
			}
		}
	}
	switch {
	case r.survivor:
		return &v1alpha1.EtcdRestoreSpec{DryRun: r.dryRun, Survivor: &v1alpha1.RestoreFromSurvivor{Member: r.member}}, nil
	case r.member != "":
		return nil, errors.New("--member needs --survivor")
	case r.empty:
		return &v1alpha1.EtcdRestoreSpec{DryRun: r.dryRun, Empty: true}, nil
	}
	t, err := r.point.parse(flags)
	r.backup.Revision = r.point.revision
	if !t.IsZero() {
		r.backup.Time = &metav1.Time{Time: t}
	}
	return &v1alpha1.EtcdRestoreSpec{DryRun: r.dryRun, Backup: &r.backup}, err
}

// restoreManager shows the controller that a user has just confirmed the request, whatever the binary is called.
const restoreManager = client.FieldOwner("metapilot-cli")

func (r *restoreOptions) run(
	cmd *cobra.Command, c client.Client, ec *v1alpha1.EtcdCluster, spec *v1alpha1.EtcdRestoreSpec,
) (*v1alpha1.EtcdRestore, error) {
	er, err := etcdops.NewRestore(cmd.Context(), c, ec, spec)
	if err == nil && !r.dryRun && !r.yes {
		err = confirmRestore(cmd, er)
	}
	if err != nil {
		return nil, err
	}
	if err := c.Create(cmd.Context(), er, restoreManager); err != nil {
		return nil, fmt.Errorf("creating the EtcdRestore: %w", err)
	}
	if !r.waiting.Wait {
		return er, nil
	}
	cli.Progress(cmd)("Created EtcdRestore " + er.Name + ".")
	ctx, cancel := r.waiting.Context(cmd)
	defer cancel()
	return etcdops.AwaitRestore(ctx, c, er, cli.Progress(cmd))
}

func confirmRestore(cmd *cobra.Command, er *v1alpha1.EtcdRestore) error {
	name := er.Spec.ClusterRef.Name
	fmt.Fprintf(cmd.ErrOrStderr(), "%s\nType the name of the cluster to continue: ", render.Sanitize(etcdops.Consequence(er)))
	if confirmByName(cmd, name) {
		return nil
	}
	return fmt.Errorf("the restore was not confirmed, and nothing has changed; type %s or pass --yes", name)
}

func writeRestore(out *render.Text, er *v1alpha1.EtcdRestore) {
	s := &er.Status
	out.Fields("", cli.Field("EtcdRestore", er.Namespace+"/"+er.Name), cli.Field("Phase", s.Phase),
		cli.Field("Result", readyMessage(s.Conditions)), cli.Field("Revision", formatNonZero("%d", s.Revision)),
		cli.Field("Data time", formatTime(s.DataTime)), cli.Field("New revision", formatNonZero("%d", s.NewRevision)),
		cli.Field("Member", s.Member), cli.Field("Hash", s.Hash))
}
