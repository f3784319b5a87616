package etcd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdkeys"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

// maxKeys bounds the memory that one page of keys takes.
const maxKeys = 100_000

// readOptions are the flags of the commands that read from one member.
type readOptions struct {
	member string
	direct bool
}

func (r *readOptions) register(flags *pflag.FlagSet) {
	flags.StringVar(&r.member, "member", "", "Name or endpoint of the member to read from. Defaults to any healthy one.")
	addDirectFlag(flags, &r.direct)
}

func (r *readOptions) connect(cmd *cobra.Command, o *cli.Options, name string) (*etcdops.Session, error) {
	c, ec, err := connectCluster(cmd, o, name)
	if err != nil {
		return nil, err
	}
	dial, err := memberDialer(o, ec, r.direct)
	if err != nil {
		return nil, err
	}
	session, err := etcdops.Connect(cmd.Context(), c, ec, dial, r.member)
	if err == nil && session.Warning() != "" {
		cli.Progress(cmd)("Warning: " + session.Warning())
	}
	return session, err
}

func keysCommand(o *cli.Options) *cobra.Command {
	var read readOptions
	cmd := &cobra.Command{
		Use:   "keys CLUSTER [PREFIX]",
		Short: "List the keys of an etcd cluster, a page at a time",
		Long: `List the keys of an etcd cluster, a page at a time.

A key with unprintable characters is shown in double quotes with escapes. Pass it in that form too.`,
		Example: `  metapilot etcd keys demo /registry/pods/ -n fleet
  metapilot etcd keys demo -n fleet --limit 100 --continue /registry/pods/default/web-0`,
		Args: cobra.RangeArgs(1, 2),
	}
	read.register(cmd.Flags())
	limit := cmd.Flags().Int("limit", 500, "Number of keys to list.")
	after := cmd.Flags().String("continue", "", "List the keys after this one.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		if *limit < 1 || *limit > maxKeys {
			return cli.Result{}, fmt.Errorf("invalid --limit %d: must be between 1 and %d", *limit, maxKeys)
		}
		prefix, prefixErr := etcdkeys.Unquote(strings.Join(args[1:], ""))
		last, lastErr := etcdkeys.Unquote(*after)
		if err := errors.Join(prefixErr, lastErr); err != nil {
			return cli.Result{}, err
		}
		session, err := read.connect(cmd, o, args[0])
		if err != nil {
			return cli.Result{}, err
		}
		defer session.Close()
		page, err := etcdkeys.List(cmd.Context(), session.Client, etcdkeys.Range{Prefix: prefix, After: last}, *limit)
		return cli.Result{Data: page, Text: func(out *render.Text) {
			out.Table("", keyTable(page.Items))
			if page.Continue != "" {
				cli.Progress(cmd)("There are more keys. Add --continue '" + strings.ReplaceAll(page.Continue, "'", `'\''`) + "'")
			}
		}}, err
	})
}

func keyTable(keys []etcdkeys.Key) *render.Table {
	table := &render.Table{
		Columns: []render.Column{
			{Name: "Key"}, {Name: "Size", Numeric: true}, {Name: "Modified", Numeric: true},
			cli.WideColumn("Created"), cli.WideColumn("Version"), cli.WideColumn("Lease"),
		},
		Empty: "No keys found.",
	}
	for _, k := range keys {
		table.Add(k.Key, check.FormatBytes(int64(k.SizeBytes)), fmt.Sprint(k.ModRevision),
			fmt.Sprint(k.CreateRevision), fmt.Sprint(k.Version), k.Lease)
	}
	return table
}

func getCommand(o *cli.Options) *cobra.Command {
	var read readOptions
	cmd := &cobra.Command{
		Use:   "get CLUSTER KEY",
		Short: "Show a key of an etcd cluster, with Kubernetes objects decoded",
		Long: `Show a key of an etcd cluster, with Kubernetes objects decoded.

Objects stored as protobuf, JSON or CBOR are decoded; those encrypted at rest cannot be. The values
and annotations of Secrets are always hidden.`,
		Example: `  metapilot etcd get demo /registry/namespaces/default -n fleet
  metapilot etcd get demo /registry/configmaps/default/settings -n fleet --revision 1200 -o json`,
		Args: cli.ExactArgs("CLUSTER", "KEY"),
	}
	read.register(cmd.Flags())
	revision := cmd.Flags().Int64("revision", 0, "Revision to read, unless it is compacted. 0 is the latest.")
	format := cmd.Flags().StringP("output", "o", "yaml", "Output format: yaml or json.")
	formats := map[string]func(etcdkeys.Entry) ([]byte, error){"yaml": etcdkeys.Entry.YAML, "json": etcdkeys.Entry.JSON}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cli.CheckFormat(*format, formats); err != nil {
			return err
		}
		entry, err := read.get(cmd, o, args[0], args[1], *revision)
		if err != nil {
			return err
		}
		text, err := formats[*format](entry)
		if err == nil {
			_, err = cmd.OutOrStdout().Write(text)
		}
		return err
	}
	return cmd
}

func (r *readOptions) get(cmd *cobra.Command, o *cli.Options, cluster, key string, revision int64) (etcdkeys.Entry, error) {
	if revision < 0 {
		return etcdkeys.Entry{}, fmt.Errorf("invalid --revision %d: must not be negative", revision)
	}
	key, err := etcdkeys.Unquote(key)
	if err != nil {
		return etcdkeys.Entry{}, err
	}
	session, err := r.connect(cmd, o, cluster)
	if err != nil {
		return etcdkeys.Entry{}, err
	}
	defer session.Close()
	return etcdkeys.Get(cmd.Context(), session.Client, key, revision)
}
