package tenant

import (
	_ "embed" // For the node script.
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/cert"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
)

//go:embed rotate_node.sh
var nodeScriptTemplate string

func rotateNodeScriptCommand(o *cli.Options) *cobra.Command {
	return &cobra.Command{
		Use:   "node-script TENANT",
		Short: "Print the script that moves a node to the tenant's new CA",
		Long: `Print the script that moves a node to the tenant's new CA.

Run it as root on every node. It installs the CAs, restarts the kubelet, and waits until that has a
new client certificate. It contains no secret. Its environment may set KUBERNETES_DIR,
KUBELET_PKI_DIR and RESTART_KUBELET.`,
		Example: `  metapilot rotate node-script demo -n fleet > rotate-node.sh
  ssh root@NODE sh < rotate-node.sh`,
		Args: cli.ExactArgs("TENANT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, tc, err := o.ConnectTenant(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if s := rotationState(tc, v1alpha1.CredentialCA); signsWithOldCA(s) {
				return fmt.Errorf("the rotation of ca is in the phase %s, so a node could get a certificate from the old CA; "+
					"wait for WaitingForClients with metapilot rotate status %s --wait", s.Phase, tc.Name)
			}
			kubeconfig, err := readKubeconfig(cmd.Context(), c, tc.Namespace, tc.Name)
			if err != nil {
				return err
			}
			script, err := nodeScript(kubeconfig)
			if err != nil {
				return fmt.Errorf("reading the CAs from the admin kubeconfig of tenant %s: %w", tc.Name, err)
			}
			_, err = io.WriteString(cmd.OutOrStdout(), script)
			return err
		},
	}
}

func signsWithOldCA(s v1alpha1.RotationStatus) bool {
	return s.Phase == v1alpha1.RotationPending || s.Phase == v1alpha1.RotationPreparing || s.Phase == v1alpha1.RotationSwitching
}

// nodeScript fills the script's template with the CAs of a kubeconfig. It parses and encodes the certificates again, so
// that no other text from the kubeconfig reaches a root shell.
func nodeScript(kubeconfig []byte) (string, error) {
	config, err := clientcmd.Load(kubeconfig)
	if err != nil {
		return "", err
	}
	var bundle []byte
	for _, cluster := range config.Clusters {
		bundle = append(bundle, cluster.CertificateAuthorityData...)
	}
	certs, err := cert.ParseCertsPEM(bundle)
	if err != nil {
		return "", err
	}
	bundle, err = cert.EncodeCertificates(certs...)
	return strings.Replace(nodeScriptTemplate, "@BUNDLE@", strings.TrimSpace(string(bundle)), 1), err
}
