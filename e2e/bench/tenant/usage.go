package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	mib = 1 << 20
	// samplePeriod is longer than a kubelet caches a container's stats, so that every sample is new.
	samplePeriod = 20 * time.Second
)

type container struct{ namespace, pod, name string }

func kubeletOf(node network.Node) container { return container{pod: node.Name, name: "kubelet"} }

// sample is a container in a kubelet's stats/summary.
type sample struct {
	Name string
	CPU  struct {
		Time                 time.Time
		UsageCoreNanoSeconds float64
	}
	Memory struct{ WorkingSetBytes, RSSBytes float64 }
}

// usage has the samples of one window.
type usage map[container][]sample

// mean is the average usage over a window. mib is the working set.
type mean struct{ millicores, mib, rssMiB float64 }

// sum adds up the mean usage of the selected containers. It fails if there are none, or if one stopped or restarted.
func (u usage) sum(selected func(container) bool) (total mean, _ error) {
	for key, samples := range u {
		if !selected(key) {
			continue
		}
		first, last := samples[0].CPU, samples[len(samples)-1].CPU
		if !last.Time.After(first.Time) || last.UsageCoreNanoSeconds < first.UsageCoreNanoSeconds {
			return total, fmt.Errorf("container %v has stopped or restarted during the measurement", key)
		}
		total.millicores += 1000 * (last.UsageCoreNanoSeconds - first.UsageCoreNanoSeconds) / float64(last.Time.Sub(first.Time))
		for _, s := range samples {
			total.mib += s.Memory.WorkingSetBytes / mib / float64(len(samples))
			total.rssMiB += s.Memory.RSSBytes / mib / float64(len(samples))
		}
	}
	if total.millicores == 0 {
		return total, errors.New("the kubelets report no CPU usage of the measured containers")
	}
	return total, nil
}

func (b *benchmark) measureUsage(ctx context.Context, settle, window time.Duration) (usage, error) {
	u, pause := usage{}, settle
	for range window/samplePeriod + 1 {
		if err := sleep.For(ctx, pause); err != nil {
			return nil, err
		}
		for _, node := range b.c.Nodes {
			if err := errors.Join(b.samplePods(ctx, node, u), b.sampleKubelet(ctx, node, u)); err != nil {
				return nil, fmt.Errorf("reading the usage of %s: %w", node.Name, err)
			}
		}
		pause = samplePeriod
	}
	return u, nil
}

func (b *benchmark) readKubelet(ctx context.Context, node network.Node, path string) ([]byte, error) {
	return b.meta.CoreV1().RESTClient().Get().AbsPath("/api/v1/nodes", node.Name, "proxy", path).
		SetHeader("Accept", "*/*").DoRaw(ctx)
}

func (b *benchmark) samplePods(ctx context.Context, node network.Node, u usage) error {
	raw, err := b.readKubelet(ctx, node, "stats/summary")
	if err != nil {
		return err
	}
	var summary struct {
		Pods []struct {
			PodRef     struct{ Namespace, Name string }
			Containers []sample
		}
	}
	err = json.Unmarshal(raw, &summary)
	for _, pod := range summary.Pods {
		for _, s := range pod.Containers {
			if key := (container{pod.PodRef.Namespace, pod.PodRef.Name, s.Name}); s.CPU.UsageCoreNanoSeconds > 0 {
				u[key] = append(u[key], s)
			}
		}
	}
	return err
}

func (b *benchmark) sampleKubelet(ctx context.Context, node network.Node, u usage) error {
	raw, err := b.readKubelet(ctx, node, "metrics")
	if err != nil {
		return err
	}
	var seconds float64
	_, value, _ := strings.Cut(string(raw), "\nprocess_cpu_seconds_total ")
	if _, err := fmt.Sscan(value, &seconds); err != nil {
		return fmt.Errorf("reading process_cpu_seconds_total: %w", err)
	}
	var s sample
	s.CPU.Time, s.CPU.UsageCoreNanoSeconds = time.Now(), seconds*float64(time.Second)
	u[kubeletOf(node)] = append(u[kubeletOf(node)], s)
	return nil
}
