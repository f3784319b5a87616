// Package gatewaytop collects the client rankings of a tenant's API gateways from outside the meta cluster. It uses
// port forwarding, so it needs no route to pods, no credentials of the tenant, and no response from its API servers.
package gatewaytop

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
)

const timeout = 15 * time.Second

// Dialer connects to POD.SERVICE.NAMESPACE.svc:PORT, as that of etcdops.PortForward does.
type Dialer = func(ctx context.Context, address string) (net.Conn, error)

// Ranking is the merged report of a tenant's gateways.
type Ranking struct {
	gatewayapi.Report
	// Gateways is the number of gateways that responded.
	Gateways int `json:"gateways,omitempty"`
	// Warnings name what is missing from the figures.
	Warnings []string `json:"warnings,omitempty"`
}

// Collect reads all gateways of a tenant. It fails only if none responds.
func Collect(ctx context.Context, c client.Reader, dial Dialer, tc *v1alpha1.TenantCluster) (Ranking, error) {
	pods, err := apiServerPods(ctx, c, tc)
	if err != nil {
		return Ranking{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	all, errs := make([]gatewayapi.Report, len(pods)), make([]error, len(pods))
	var reads sync.WaitGroup
	for i := range pods {
		reads.Go(func() { all[i], errs[i] = read(ctx, dial, &pods[i]) })
	}
	reads.Wait()
	ranking := Ranking{Report: gatewayapi.Merge(all), Gateways: len(pods)}
	for i, err := range errs {
		if err != nil {
			ranking.Gateways--
			ranking.Warnings = append(ranking.Warnings, fmt.Sprintf("pod %s is not included: %v", pods[i].Name, err))
		}
	}
	if ranking.Gateways == 0 {
		return Ranking{}, fmt.Errorf("no API gateway of tenant %s responded: %s", tc.Name, strings.Join(ranking.Warnings, "; "))
	}
	return ranking, nil
}

func apiServerPods(ctx context.Context, c client.Reader, tc *v1alpha1.TenantCluster) ([]corev1.Pod, error) {
	if tc.Spec.APIGateway == nil {
		return nil, fmt.Errorf("tenant %s has no API gateway; set spec.apiGateway, or rank its audit log or traces", tc.Name)
	}
	pods, err := tenanttrust.Pods(ctx, c, tc, client.MatchingLabels{v1alpha1.ComponentLabel: "kube-apiserver"})
	if err != nil {
		return nil, fmt.Errorf("listing the API server pods of tenant %s: %w", tc.Name, err)
	}
	if len(pods.Items) == 0 {
		return nil, fmt.Errorf("tenant %s has no API server pod; it may be hibernated or still starting", tc.Name)
	}
	return pods.Items, nil
}

func read(ctx context.Context, dial Dialer, pod *corev1.Pod) (gatewayapi.Report, error) {
	if !gatewayapi.Running(pod) {
		return gatewayapi.Report{}, errors.New("it has no running gateway")
	}
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(_ context.Context, _, address string) (net.Conn, error) { return dial(ctx, address) },
	}
	url := fmt.Sprintf("http://%s.kube-apiserver.%s.svc:%d%s", pod.Name, pod.Namespace, gatewayapi.AdminPort, gatewayapi.ReportPath)
	return gatewayapi.Get(ctx, &http.Client{Transport: transport}, url)
}
