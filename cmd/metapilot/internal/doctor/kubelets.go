package doctor

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/controller/program"
)

const (
	withoutKubeletMetrics = "CPU throttling, memory reclaim and memory pressure (PSI) are not detected"
	signKubeletCerts      = "set serverTLSBootstrap: true in the kubelet configuration and approve the kubelets' CSRs, " +
		"or give the cluster-scaler their CA (docs/reference/sources.md)"
)

// checkKubeletCertificates checks that the cluster-scaler can verify the kubelets that it scrapes. The best evidence is
// its own scrape counter. Before the first scrape, only kubeadm's configuration can reveal a problem.
func (c *cluster) checkKubeletCertificates(ctx context.Context) (Result, error) {
	scaler, err := c.deployment(clusterScaler)
	if err != nil {
		return Result{}, err
	}
	scrapes := c.kubeletScrapes(ctx, scaler)
	switch {
	case scrapes["untrusted"] > 0:
		return warn(fmt.Sprintf("%.0f kubelet scrape(s) since the cluster-scaler started failed on an untrusted certificate; "+
			"on those nodes, %s", scrapes["untrusted"], withoutKubeletMetrics),
			signKubeletCerts+"; then restart the cluster-scaler to reset this count"), nil
	case scrapes["answered"] > 0:
		return pass("the cluster-scaler trusts the kubelets that it has scraped"), nil
	}
	if selfSigned, err := c.kubeadmSelfSignsKubelets(ctx); selfSigned || err != nil {
		return warn("kubeadm configures kubelets with self-signed serving certificates, so "+withoutKubeletMetrics, signKubeletCerts), err
	}
	return skip("not confirmed, because no kubelet scrape by the cluster-scaler was observed"), nil
}

var kubeletScrapeSample = regexp.MustCompile(`(?m)^metapilot_scaler_questions_total\{result="([^"]+)",source="kubelets"\} (\S+)$`)

// kubeletScrapes sums the scrape counters of the cluster-scaler's pods by result. It skips what it cannot read, because
// RBAC or a NetworkPolicy may block the API server's pod proxy.
func (c *cluster) kubeletScrapes(ctx context.Context, scaler *appsv1.Deployment) map[string]float64 {
	if scaler == nil {
		return nil
	}
	pods, _ := list[corev1.Pod](ctx, c, &corev1.PodList{},
		client.InNamespace(scaler.Namespace), client.MatchingLabels(scaler.Spec.Selector.MatchLabels))
	scrapes, token := map[string]float64{}, ""
	if flagValue(scaler, "metrics-secure") == "true" {
		token = c.metricsToken(ctx)
		if token == "" {
			return nil
		}
	}
	for i := range pods {
		for _, sample := range kubeletScrapeSample.FindAllStringSubmatch(c.podMetrics(ctx, &pods[i], token), -1) {
			count, _ := strconv.ParseFloat(sample[2], 64)
			scrapes[sample[1]] += count
		}
	}
	return scrapes
}

// metricsToken returns a short-lived token that can only read metrics, or "" if the user may not request one.
func (c *cluster) metricsToken(ctx context.Context) string {
	account := &corev1.ServiceAccount{}
	account.Namespace, account.Name = c.namespace, "metrics-reader"
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(600))}}
	if err := c.client.SubResource("token").Create(ctx, account, request); err != nil {
		return ""
	}
	return request.Status.Token
}

// podMetrics returns the metrics of a controller's pod, or "" if they cannot be read. With a token it uses TLS.
func (c *cluster) podMetrics(ctx context.Context, pod *corev1.Pod, token string) string {
	var ports []corev1.ContainerPort
	for _, container := range pod.Spec.Containers { // A service mesh may put its proxy first.
		ports = append(ports, container.Ports...)
	}
	for _, port := range ports {
		if port.Name == "metrics" {
			request := c.discovery.RESTClient().Get().SetHeader("Accept", "text/plain, */*")
			target := fmt.Sprintf("%s:%d", pod.Name, port.ContainerPort)
			if token != "" {
				target = "https:" + target
				request.SetHeader(program.ProxiedAuthorizationHeader, "Bearer "+token)
			}
			text, _ := request.AbsPath("/api/v1/namespaces", pod.Namespace, "pods", target, "proxy/metrics").DoRaw(ctx)
			return string(text)
		}
	}
	return ""
}

func (c *cluster) kubeadmSelfSignsKubelets(ctx context.Context) (bool, error) {
	var configMap corev1.ConfigMap
	err := c.client.Get(ctx, client.ObjectKey{Namespace: "kube-system", Name: "kubelet-config"}, &configMap)
	if apierrors.IsNotFound(err) || err == nil && configMap.Data["kubelet"] == "" {
		return false, nil // Not kubeadm.
	}
	if err != nil {
		return false, err
	}
	var config struct {
		ServerTLSBootstrap bool   `json:"serverTLSBootstrap"`
		TLSCertFile        string `json:"tlsCertFile"`
	}
	if err := yaml.Unmarshal([]byte(configMap.Data["kubelet"]), &config); err != nil {
		return false, fmt.Errorf("parsing ConfigMap kube-system/kubelet-config: %w", err)
	}
	return !config.ServerTLSBootstrap && config.TLSCertFile == "", nil
}
