package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/e2e/bench"
)

// Both tenants get the same 200 requests a second, in alternating rounds.
const (
	loadRounds, loadClients, requestsPerClient = 4, 8, 125
	requestPeriod                              = 40 * time.Millisecond
)

func (b *benchmark) compareLatency(ctx context.Context) error {
	fmt.Println("measuring latency under load")
	var milliseconds [2][]float64
	for round := range loadRounds {
		for i, c := range []contender{b.current, b.release} {
			api, err := b.connect(ctx, c)
			if err != nil {
				return err
			}
			latencies, err := load(ctx, api, round)
			if err != nil {
				return fmt.Errorf("loading the tenant of %s: %w", c.name, err)
			}
			milliseconds[i] = append(milliseconds[i], latencies...)
		}
	}
	ours, theirs := bench.Percentile(milliseconds[0], 99), bench.Percentile(milliseconds[1], 99)
	b.add(
		bench.AtMost("loaded_p99_ratio", "x", ours/theirs, 1.1, "200 updates, reads and lists a second"),
		bench.Plain("loaded_p99_ms", "ms", ours, fmt.Sprintf("of %d requests", len(milliseconds[0]))).Beside(b.release.name, theirs),
		bench.Plain("loaded_p50_ms", "ms", bench.Median(milliseconds[0]), "of the same").
			Beside(b.release.name, bench.Median(milliseconds[1])),
	)
	return nil
}

func (b *benchmark) connect(ctx context.Context, c contender) (*kubernetes.Clientset, error) {
	secret, err := b.meta.CoreV1().Secrets(namespace).Get(ctx, c.id()+"-kubeconfig", metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data["value"])
	if err != nil {
		return nil, err
	}
	config.QPS, config.Timeout = -1, time.Minute
	return kubernetes.NewForConfig(config)
}

// load returns the latency of each request in milliseconds.
func load(ctx context.Context, api kubernetes.Interface, round int) ([]float64, error) {
	configMaps, latencies := api.CoreV1().ConfigMaps(metav1.NamespaceDefault), make([][]float64, loadClients)
	clients, ctx := errgroup.WithContext(ctx)
	for client := range loadClients {
		clients.Go(func() error {
			own := &corev1.ConfigMap{Name: fmt.Sprintf("load-%d-%d", round, client)}
			_, err := configMaps.Create(ctx, own, metav1.CreateOptions{})
			ticks := time.Tick(requestPeriod)
			for i := 0; i < requestsPerClient && err == nil; i++ {
				<-ticks
				start := time.Now()
				switch (i + client) % 3 {
				case 0:
					own.Data = map[string]string{"value": fmt.Sprintf("%2048d", i)}
					_, err = configMaps.Update(ctx, own, metav1.UpdateOptions{})
				case 1:
					_, err = configMaps.Get(ctx, own.Name, metav1.GetOptions{})
				default:
					_, err = configMaps.List(ctx, metav1.ListOptions{})
				}
				latencies[client] = append(latencies[client], time.Since(start).Seconds()*1000)
			}
			return err
		})
	}
	err := clients.Wait()
	return slices.Concat(latencies...), err
}
