package tenant

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/overload/gatewaytop"
	"github.com/metapilot/metapilot/internal/overload/listcost"
)

// TopCommand returns metapilot top.
func TopCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use: "top", Short: "Show what causes a tenant's load", Example: "  metapilot top clients demo -n fleet",
	}
	cmd.AddCommand(topClientsCommand(o))
	return cmd
}

type topClientsOptions struct {
	auditLog, traces logFiles
	limit            int
}

func topClientsCommand(o *cli.Options) *cobra.Command {
	var t topClientsOptions
	cmd := &cobra.Command{
		Use:   "clients [TENANT | FILE...]",
		Short: "Rank users and user agents by the cost of their lists, watches and writes",
		Long: `Rank users and user agents by the cost of their lists, watches and writes: the time spent serving
them. Many users that run the same program are one row, such as system:node:*.

For a TENANT, the figures of the last minute come from its API gateways, by port forwarding through
the meta cluster. That works while the tenant's API is overloaded or down.

Without a gateway, rank audit logs or the API server's traces of slow requests. Neither has
response sizes, and traces name no user. Logs may be gzipped, and wrapped by a cloud's log export,
the audit webhook or a container runtime.`,
		Example: `  metapilot top clients demo -n fleet
  metapilot top clients --audit-log audit-*.log.gz
  kubectl -n kube-system logs kube-apiserver-0 | metapilot top clients --traces -`,
		Args: cobra.ArbitraryArgs,
	}
	cmd.Flags().Var(&t.auditLog, "audit-log", "Rank this audit log (a file, a glob, or - for stdin). May be repeated.")
	cmd.Flags().Var(&t.traces, "traces",
		"Rank the traces in this API server log (a file, a glob, or - for stdin). May be repeated.")
	cli.AddLimitFlag(cmd.Flags(), &t.limit, 20, "Maximum number of clients in the table.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		if err := cli.CheckLimit(t.limit); err != nil {
			return cli.Result{}, err
		}
		ranking, err := t.rank(cmd, o, args)
		ranking.Clients = listcost.Fold(ranking.Clients, listcost.MinUsersToMerge)
		return cli.Result{Data: ranking, Text: func(out *render.Text) { writeRanking(out, &ranking, t.limit) }}, err
	})
}

func (t *topClientsOptions) rank(cmd *cobra.Command, o *cli.Options, args []string) (gatewaytop.Ranking, error) {
	switch audit, traces := len(t.auditLog) > 0, len(t.traces) > 0; {
	case len(args) == 1 && !audit && !traces:
		return rankTenant(cmd.Context(), o, args[0])
	case slices.ContainsFunc(args, looksLikeTenantName): // Other arguments are further files from a shell glob.
	case audit && !traces:
		return rankLogs(cmd.InOrStdin(), slices.Concat(t.auditLog, args), listcost.ReadAuditLog)
	case traces && !audit:
		return rankLogs(cmd.InOrStdin(), slices.Concat(t.traces, args), listcost.ReadTraces)
	}
	return gatewaytop.Ranking{}, errors.New("specify exactly one of TENANT, --audit-log and --traces")
}

func rankTenant(ctx context.Context, o *cli.Options, name string) (none gatewaytop.Ranking, _ error) {
	c, tc, err := o.ConnectTenant(ctx, name)
	if err != nil {
		return none, err
	}
	dial, err := o.PortForward()
	if err != nil {
		return none, err
	}
	return gatewaytop.Collect(ctx, c, dial, tc)
}

// looksLikeTenantName reports whether an argument is a DNS label and not an existing file.
func looksLikeTenantName(arg string) bool {
	_, err := os.Stat(arg)
	return err != nil && len(validation.IsDNS1123Label(arg)) == 0
}

func writeRanking(out *render.Text, r *gatewaytop.Ranking, limit int) {
	if r.Gateways > 0 {
		out.Linef("Requests in the last %.0f s on %s:", r.WindowSeconds, render.Count(r.Gateways, "API server"))
	}
	table := clientTable(r.Clients)
	table.Limit(limit)
	out.Table("", table)
	var fields []render.Field
	for i := range r.Rules {
		rule := &r.Rules[i]
		fields = append(fields, cli.Field("Rule", fmt.Sprintf("%s/%s: %s (%s)",
			rule.Source, rule.Name, gatewayapi.Describe(&rule.APIGatewayRule), render.Count(rule.Hits, "hit"))))
	}
	for _, problem := range r.Errors {
		fields = append(fields, cli.Field("Error", problem))
	}
	for _, warning := range r.Warnings {
		fields = append(fields, cli.Field("Warning", warning))
	}
	if len(fields) > 0 {
		out.Blank()
		out.Fields("", fields...)
	}
}

func clientTable(clients []listcost.Usage) *render.Table {
	number := func(name string, layout render.Layout) render.Column {
		return render.Column{Name: name, Numeric: true, Layout: layout}
	}
	table := &render.Table{Empty: "No lists, watches or writes.", Columns: []render.Column{
		cli.WrappedColumn("User"), cli.WrappedColumn("User agent"), {Name: "Verb"}, {Name: "Resource"},
		number("Share", render.Fixed), number("Seconds", render.Fixed), number("Count", render.Fixed),
		number("MiB", render.Fixed), number("429s", render.Fixed),
		number("Rewritten", render.WideOnly), number("Waited", render.WideOnly),
	}}
	total := max(listcost.TotalSeconds(clients), 1e-9)
	for _, c := range clients {
		size := "-"
		if c.Bytes > 0 {
			size = fmt.Sprintf("%.1f", float64(c.Bytes)/(1<<20))
		}
		table.Add(c.User, render.OrDash(c.UserAgent), cmp.Or(c.Verb, "list"), render.OrDash(c.Resource),
			fmt.Sprintf("%.0f%%", c.Seconds/total*100), fmt.Sprintf("%.1f", c.Seconds), strconv.FormatInt(c.Requests, 10),
			size, strconv.FormatInt(c.Rejected, 10), strconv.FormatInt(c.Rewritten, 10), fmt.Sprintf("%.1fs", c.WaitSeconds))
	}
	return table
}
