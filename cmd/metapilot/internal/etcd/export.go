package etcd

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

type exportOptions struct {
	storage            restore.Storage
	point              pointInTime
	backup, file       string
	list, allowForeign bool
}

func exportCommand(o *cli.Options) *cobra.Command {
	var e exportOptions
	cmd := &cobra.Command{
		Use:   "export [CLUSTER]",
		Short: "Write a backup as a snapshot file for etcdutl, or list what it holds",
		Long: `Write a backup as a snapshot file for etcdutl, or list what it holds.

The backup is downloaded, verified and replayed on this machine. The file is not encrypted and
contains all Secrets. With a name, the location and the keys come from the cluster's EtcdBackup, and
flags override them. Without one, the flags alone locate the backup, and no meta cluster is needed.`,
		Example: `  metapilot etcd export demo -n fleet --list
  metapilot etcd export demo -n fleet --time 2026-01-31T09:30:00Z --file demo.db
  metapilot etcd export --s3-bucket backups --prefix fleet/demo --key-file age.key --file demo.db`,
		Args: cobra.MaximumNArgs(1),
	}
	f := cmd.Flags()
	e.storage.Register(f)
	f.VisitAll(func(flag *pflag.Flag) { flag.Usage = strings.ToUpper(flag.Usage[:1]) + flag.Usage[1:] + "." })
	e.point.register(f)
	addBackupFlag(f, &e.backup)
	f.StringVar(&e.file, "file", "", "Snapshot file to write. An existing snapshot is replaced, but no other file.")
	f.BoolVar(&e.list, "list", false, "List the chains of snapshots and deltas instead, without verifying them.")
	f.BoolVar(&e.allowForeign, "allow-foreign", false, "Accept the backup of another cluster.")
	cmd.MarkFlagsOneRequired("file", "list")
	for _, name := range []string{"file", "revision", "time"} {
		cmd.MarkFlagsMutuallyExclusive("list", name)
	}
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) { return e.run(cmd, o, args) })
}

func (e *exportOptions) run(cmd *cobra.Command, o *cli.Options, args []string) (cli.Result, error) {
	at, err := e.point.parse(cmd.Flags())
	if err != nil {
		return cli.Result{}, err
	}
	if !e.list && (e.file == "" || e.file == "-") {
		return cli.Result{}, fmt.Errorf("invalid --file %q: must be the path of a file", e.file)
	}
	secretsDir, err := os.MkdirTemp("", "metapilot-export-")
	if err != nil {
		return cli.Result{}, err
	}
	defer os.RemoveAll(secretsDir)
	request := restore.Request{Revision: e.point.revision, Time: at, AllowForeign: e.allowForeign, Progress: cli.Progress(cmd)}
	backup, err := e.open(cmd, o, args, secretsDir, &request)
	if err != nil {
		return cli.Result{}, err
	}
	if e.list {
		chains, err := backup.List(cmd.Context())
		return cli.Result{Data: cli.NewList(chains), Text: func(out *render.Text) { out.Table("", chainTable(chains)) }}, err
	}
	exported, err := backup.Export(cmd.Context(), request, e.file)
	return cli.Result{Data: exported, Text: func(out *render.Text) {
		out.Fields("", cli.Field("File", e.file), cli.Field("Cluster", exported.Cluster),
			cli.Field("Revision", fmt.Sprint(exported.Revision)), cli.Field("Data time", explain.FormatTime(exported.DataTime)),
			cli.Field("Keys", render.Thousands(exported.Keys)), cli.Field("Hash", exported.Hash))
	}}, err
}

// open locates the backup. For a named cluster it also makes the request accept only that cluster's data.
func (e *exportOptions) open(
	cmd *cobra.Command, o *cli.Options, args []string, secretsDir string, request *restore.Request,
) (*restore.Backup, error) {
	if len(args) == 0 {
		if e.backup != "" || e.storage.Dir == "" && e.storage.Bucket == "" {
			return nil, errors.New("pass the name of a cluster, or locate the backup with --s3-bucket or --dir")
		}
		return restore.Open(e.storage)
	}
	c, ec, err := connectCluster(cmd, o, args[0])
	if err != nil {
		return nil, err
	}
	eb, err := etcdops.FindBackup(cmd.Context(), c, ec, e.backup)
	if err != nil {
		return nil, err
	}
	request.Cluster = ec.Namespace + "/" + ec.Name
	if ec.Status.Identity != nil {
		request.Owner = ec.Status.Identity.ID
	}
	storage, err := etcdops.Storage(cmd.Context(), c, eb, e.storage, secretsDir)
	if err != nil {
		return nil, err
	}
	return restore.Open(storage)
}

func chainTable(chains []restore.Chain) *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "From"}, {Name: "Until"}, {Name: "Revisions"}, {Name: "Deltas"}, {Name: "Size"}, {Name: "Encrypted"},
		cli.WideColumn("Cluster"), cli.WideColumn("ID"), cli.BelowColumn("Problem"),
	}}
	for _, c := range chains {
		var from, until, revisions, problem string
		if !c.Time.IsZero() {
			from, until, revisions = explain.FormatTime(c.Time), explain.FormatTime(c.Until), fmt.Sprintf("%d-%d", c.Revision, c.LastRevision)
		}
		if c.Problem != nil {
			problem = c.Problem.Error()
		}
		table.Add(from, until, revisions, fmt.Sprint(c.Deltas), formatSize(c.SizeBytes), fmt.Sprint(c.Encrypted),
			c.Cluster, c.ID, problem)
	}
	return table
}

func keygenCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "keygen",
		Short: "Print a new key for encrypting backups",
		Long: `Print a new key for encrypting backups.

The key is an age identity. Keep a copy outside the meta cluster: without it, no backup can be read.`,
		Example: `  (umask 077; set -o noclobber; metapilot etcd keygen > age.key)
  kubectl -n fleet create secret generic backup-key \
    --from-literal=recipient="$(grep -o 'age1.*' age.key)"`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			identity, err := age.GenerateX25519Identity()
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "# created: %s\n# public key: %s\n%s\n",
				explain.FormatTime(time.Now()), identity.Recipient(), identity)
			return err
		},
	}
}
