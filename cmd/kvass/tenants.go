package main

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"

	"github.com/metapilot/metapilot/kvass/tenants"
)

func tenantsCommand() *cobra.Command {
	var folder, kubeconfig, selection string
	var once bool
	c := &cobra.Command{
		Use: "tenants", Short: "Generate scrape_config_files for the control planes of all tenants", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			log := slog.New(slog.NewTextHandler(os.Stderr, nil))
			klog.SetSlogLogger(log)
			metrics, err := tenants.ParseMetrics(selection)
			if err != nil {
				return fmt.Errorf("invalid --metrics: %w", err)
			}
			config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
			if err != nil {
				return err
			}
			client, err := kubernetes.NewForConfig(config)
			if err != nil {
				return err
			}
			return (&tenants.Folder{Path: folder, Log: log, Metrics: metrics}).Follow(c.Context(), client, once)
		},
	}
	c.Flags().StringVar(&folder, "output-dir", "tenants", "Dedicated directory for the generated files, one per tenant.")
	c.Flags().StringVar(&kubeconfig, "kubeconfig", "", "Path to a kubeconfig. Leave empty to use the in-cluster configuration.")
	c.Flags().BoolVar(&once, "once", false, "Exit after writing all files, for use in an init container.")
	c.Flags().StringVar(&selection, "metrics", "", "Series to keep, in YAML or JSON with the fields set (Minimal, "+
		"Standard or All), keep, drop, sampleLimit and overrides, such as {set: Minimal}. The default keeps all.")
	addAliases(c.Flags(), map[string]string{"folder": "output-dir"})
	return c
}
