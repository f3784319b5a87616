package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/version"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

// pageSize is the number of objects requested at a time.
const pageSize = 500

// options are the flags that commands share.
type options struct {
	kubeconfig, context        string
	namespace, systemNamespace string
	allNamespaces              bool
	selector                   labels.Selector // Nil without -l.
}

func command() *cobra.Command {
	var o options
	root := &cobra.Command{
		Use:   "metapilot",
		Short: "Inspect and operate tenant control planes and their autoscaling",
		Long: `Inspect and operate tenant control planes and their autoscaling.

Commands use the meta cluster's kubeconfig, as kubectl does. Installed as kubectl-metapilot, this
binary is also a kubectl plugin.`,
		Example: `  # Find tenants that are not ready, then see what needs attention for one of them
  metapilot status -A
  metapilot explain demo -n fleet`,
		Version:      version.String(),
		SilenceUsage: true, SilenceErrors: true,
	}
	f := root.PersistentFlags()
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "Path to the kubeconfig of the meta cluster.")
	f.StringVar(&o.context, "context", "", "Name of the kubeconfig context to use.")
	f.StringVarP(&o.namespace, "namespace", "n", "", "Namespace of the TenantCluster or ClusterScaler.")
	f.StringVar(&o.systemNamespace, "system-namespace", "metapilot-system", "Namespace of Metapilot's controllers.")
	addGroup(root, "Tenant Commands:", statusCommand(&o), explainCommand(&o), recordsCommand(&o), overrideCommand(&o), kubeconfigCommand(&o),
		hibernateCommand(&o), wakeCommand(&o),
		joinCommand(&o), rotateCommand(&o), topCommand(&o))
	addGroup(root, "Fleet Commands:", doctorCommand(&o), scaleDownsCommand(&o), reportCommand(&o), etcdCommand(&o),
		upgradeCommand(&o), nodesCommand(&o), consoleCommand(&o))
	addGroup(root, "Planning Commands:", snapshotCommand(&o), simulateCommand(&o), gitopsCommand())
	root.AddCommand(aliasCommand("downs", scaleDownsCommand(&o)), versionCommand())
	rejectUnknownSubcommands(root)
	return root
}

// rejectUnknownSubcommands makes command groups fail for an unknown subcommand. Cobra does so only for the root, and
// otherwise prints help and succeeds.
func rejectUnknownSubcommands(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		if !child.Runnable() {
			child.Args, child.RunE, child.SuggestionsMinimumDistance = cobra.ArbitraryArgs, runGroup, 2
		}
		rejectUnknownSubcommands(child)
	}
}

func runGroup(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}
	remedy := "see " + cmd.CommandPath() + " --help"
	if similar := cmd.SuggestionsFor(args[0]); len(similar) > 0 {
		remedy = "did you mean " + strings.Join(similar, " or ") + "?"
	}
	return fmt.Errorf("unknown command %q for %q; %s", args[0], cmd.CommandPath(), remedy)
}

func addGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = title
		parent.AddCommand(cmd)
	}
}

func (o *options) clientConfig() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = o.kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: o.context})
}

// connect returns a client of the meta cluster, and the namespace from the flags or else from the kubeconfig. With
// --all-namespaces the namespace is empty.
func (o *options) connect() (client.Client, string, error) {
	loader := o.clientConfig()
	config, err := loader.ClientConfig()
	if err != nil {
		return nil, "", kubeconfigError(err)
	}
	namespace := o.fleetNamespace()
	if namespace == "" && !o.allNamespaces {
		if namespace, _, err = loader.Namespace(); err != nil {
			return nil, "", kubeconfigError(err)
		}
	}
	scheme := runtime.NewScheme()
	err = errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme), metricsv1beta1.AddToScheme(scheme))
	if err != nil {
		return nil, "", err
	}
	config.QPS = -1 // API Priority and Fairness limits the load.
	c, err := client.New(config, client.Options{Scheme: scheme})
	return c, namespace, err
}

// fleetNamespace is the namespace for commands that default to all namespaces, for which it is empty.
func (o *options) fleetNamespace() string {
	if o.allNamespaces {
		return ""
	}
	return o.namespace
}

func kubeconfigError(err error) error {
	if clientcmd.IsEmptyConfig(err) {
		err = errors.New("none was found, or it has no current context; set --kubeconfig or KUBECONFIG")
	}
	return fmt.Errorf("cannot load a kubeconfig: %w", err)
}

// eachPage lists objects of the named kind, and calls visit whenever the list holds another page.
func eachPage(ctx context.Context, c client.Client, kind, namespace string, list client.ObjectList, visit func()) error {
	err := fleetreport.Reader{Client: c, Page: pageSize}.Each(ctx, list, visit, client.InNamespace(namespace))
	if err != nil {
		return fleetreport.ListError(kind, err)
	}
	return nil
}

// inNamespace describes the scope of a search for messages.
func inNamespace(namespace string) string {
	if namespace == "" {
		return "in any namespace"
	}
	return "in namespace " + namespace
}
