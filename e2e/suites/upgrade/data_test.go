package upgrade

import (
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
)

// data returns a digest of the UIDs and contents of the tenant's ConfigMaps, except the one that the prober writes.
func (tc tenant) data() string {
	tc.Helper()
	digest, count := sha256.New(), 0
	// The upgrade adds cluster-info, for kubeadm join.
	options := metav1.ListOptions{
		Limit: 100, FieldSelector: "metadata.name!=probe,metadata.name!=cluster-info,metadata.namespace!=kube-system",
	}
	for {
		page, err := tc.API.CoreV1().ConfigMaps(corev1.NamespaceAll).List(tc.Context(), options)
		must(tc.Scenario, err)
		for _, item := range page.Items {
			fmt.Fprintln(digest, item.UID, item.Data, item.BinaryData)
		}
		count += len(page.Items)
		if options.Continue = page.Continue; page.Continue == "" {
			break
		}
	}
	if count < configMaps {
		tc.Fatalf("the tenant has %d ConfigMaps, want at least %d", count, configMaps)
	}
	return fmt.Sprintf("%d objects with digest %.8x", count, digest.Sum(nil))
}

// caCertificate reads the CA from the tenant's kubeconfig Secret as it is now.
func (tc tenant) caCertificate() []byte {
	tc.Helper()
	secret, err := tc.Client.CoreV1().Secrets(tc.Namespace).Get(tc.Context(), tc.Name+"-kubeconfig", metav1.GetOptions{})
	must(tc.Scenario, err)
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data["value"])
	must(tc.Scenario, err)
	return config.CAData
}
