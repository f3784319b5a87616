// Package kubelets reads from kubelets how much containers are throttled by their CPU limit and slowed down by memory reclaim.
//
// It owns the counters of the containers that somebody looks at, and the token with which kubelets are asked, which is worth nothing else. Nodes on which
// no such container has a limit are not scraped.
package kubelets

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
	"unique"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/internal/feed"
)

// Name of the source, as its questions are counted.
const Name = "kubelets"

const (
	fresh     = 5 * time.Minute // older ones say nothing about now
	kept      = 24              // of each container
	unhurried = time.Minute     // a node is asked often for so long after the last of its containers was in trouble
	forgotten = 10 * time.Minute
)

// minInterval is the shortest time between two scrapes of a kubelet: cAdvisor's own housekeeping interval.
const minInterval = 10 * time.Second

// Source asks the kubelets of nodes, each in its turn.
type Source struct {
	nodes client.Reader
	token *Token
	trust *tls.Config
	clock clock.WithTicker
	turns *exposition.Turns[string]
	wake  func()     // set by Start
	feed  *feed.Feed // nil without Prometheus

	mu         sync.RWMutex
	containers map[key]*container
	troubled   map[string]time.Time // when one of a node's containers was in trouble last
}

var (
	_ source.Source = (*Source)(nil)
	_ source.Alarm  = (*Source)(nil)
)

// New makes the source. Nodes may come from a cache; trust is of the kubelets' serving certificates.
func New(nodes client.Reader, token *Token, trust *tls.Config, clock clock.WithTicker, purse *exposition.Purse) *Source {
	return &Source{
		nodes: nodes, token: token, trust: trust, clock: clock, turns: exposition.NewTurns[string](clock, purse).AtMostEvery(minInterval),
		containers: map[key]*container{}, troubled: map[string]time.Time{}, wake: func() {},
	}
}

// Start asks until the context ends. It wakes the controller when a container is thrashing.
func (s *Source) Start(ctx context.Context, wake func()) error {
	s.wake = wake
	go s.forget(ctx)
	s.turns.Serve(ctx, s.ask)
	return nil
}

// forget drops what nobody has looked at for a while.
func (s *Source) forget(ctx context.Context) {
	ticker := s.clock.NewTicker(forgotten)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C():
			s.mu.Lock()
			maps.DeleteFunc(s.containers, func(_ key, c *container) bool { return now.Sub(c.looked) > forgotten })
			maps.DeleteFunc(s.troubled, func(_ string, at time.Time) bool { return now.Sub(at) > forgotten })
			s.mu.Unlock()
		}
	}
}

// Look adds how much the containers were throttled, and their memory reclaim. A container without a CPU limit is not throttled.
func (s *Source) Look(c source.Component, o *model.Observed) {
	trouble := exposition.Troubled(&c, o)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, pod := range c.Pods {
		seen := &o.Pods[i]
		limited, alarmAt := seen.Actual.Limits.CPU > 0, seen.Actual.Limits.Memory*c.NearLimitPercent/100
		if !limited {
			seen.Throttled = 0
		}
		if !seen.Running || seen.Node == "" || !limited && alarmAt == 0 {
			continue
		}
		started := source.Started(pod, c.Container)
		tracked := s.track(key{pod.Namespace, pod.Name, c.Container}, seen.Node, trouble, started, o.Now)
		tracked.limited, tracked.memory.alarmAt = limited, alarmAt
		if seen.Reclaim = tracked.memory.since(started, o.Now); !seen.Reclaim.At.IsZero() {
			seen.CPUWait = tracked.memory.cpuWait
		}
		if n := len(tracked.shares); limited && n > 0 && o.Now.Sub(tracked.shares[n-1].At) <= fresh {
			seen.Throttling, seen.Throttled = tracked.shares[:n:n], tracked.shares[n-1].Percent // never changed afterwards
		}
	}
}

// track returns what is known of a container, and has it queried or its node scraped. The caller holds the lock.
func (s *Source) track(k key, node string, trouble bool, started, now time.Time) *container {
	c := s.containers[k]
	if c == nil {
		c = &container{}
		s.containers[key{unique.Make(k[0]).Value(), strings.Clone(k[1]), unique.Make(k[2]).Value()}] = c // or the key would hold the whole pod
	}
	c.looked = now
	trouble = trouble || c.throttled()
	if s.feed.Want(k.target(), started, trouble) {
		return c
	}
	if trouble {
		s.troubled[node] = now
	}
	s.turns.Want(node, node, now.Sub(s.troubled[node]) < unhurried)
	return c
}

// ask asks the kubelet of a node.
func (s *Source) ask(ctx context.Context, node string) (int64, error) {
	q, err := s.question(ctx, node)
	var answer *exposition.Answer
	var size int64
	if err == nil {
		answer, size, err = s.wanted().Ask(ctx, q, s.clock.Now)
	}
	exposition.Count(Name, err)
	if err == nil {
		s.keep(answer)
	}
	return size, err
}

// question is where the kubelet is, and how it knows us.
func (s *Source) question(ctx context.Context, name string) (q exposition.Question, err error) {
	var node corev1.Node
	if err := s.nodes.Get(ctx, client.ObjectKey{Name: name}, &node); err != nil {
		return q, exposition.Faultf(exposition.Unequipped, "reading Node %s: %v", name, err)
	}
	address := addressOf(&node)
	if address == "" {
		return q, exposition.Faultf(exposition.Unequipped, "Node %s has no InternalIP address", name)
	}
	if q.Bearer, err = s.token.get(ctx, s.clock.Now()); err != nil {
		return q, exposition.Faultf(exposition.Unequipped, "%v", err)
	}
	q.URL, q.Trust = "https://"+address+"/metrics/cadvisor", s.trust
	return q, nil
}

// defaultPort is the kubelet's, where the node does not tell (k8s.io/kubernetes/pkg/cluster/ports).
const defaultPort = 10250

func addressOf(node *corev1.Node) string {
	port := cmp.Or(node.Status.DaemonEndpoints.KubeletEndpoint.Port, defaultPort)
	for _, a := range node.Status.Addresses {
		if a.Type == corev1.NodeInternalIP {
			return net.JoinHostPort(a.Address, strconv.Itoa(int(port)))
		}
	}
	return ""
}

// Families of cAdvisor (github.com/google/cadvisor/lib/metrics).
const (
	periods   = "container_cpu_cfs_periods_total"
	throttled = "container_cpu_cfs_throttled_periods_total"
)

// wanted are the counters of the containers that somebody looks at.
func (s *Source) wanted() exposition.Wanted {
	return families(func(label func(string) string) bool {
		s.mu.RLock()
		defer s.mu.RUnlock()
		return s.containers[key{label("namespace"), label("pod"), label("container")}] == nil
	})
}

// families are those of the containers that foreign does not reject.
func families(foreign func(label func(string) string) bool) exposition.Wanted {
	by := []string{"namespace", "pod", "container"}
	return exposition.Want(append(memoryFamilies(by, foreign),
		exposition.Family{Name: periods, Kind: exposition.Counter, By: by, Skip: foreign},
		exposition.Family{Name: throttled, Kind: exposition.Counter, By: by, Skip: foreign},
	)...)
}

// counts reads the CPU periods from a scrape.
func counts(a *exposition.Answer) map[key]count {
	all := map[key]count{}
	for labels, n := range a.Of(periods) {
		all[key(labels)] = count{at: a.At, periods: n}
	}
	for labels, n := range a.Of(throttled) {
		c := all[key(labels)]
		c.throttled = n
		all[key(labels)] = c
	}
	return all
}

// keep takes what a kubelet told of the containers that Prometheus does not cover.
func (s *Source) keep(a *exposition.Answer) {
	cpu, samples := counts(a), memorySamples(a)
	for k := range samples {
		if _, listed := cpu[k]; !listed {
			cpu[k] = count{}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, n := range cpu {
		c := s.containers[k]
		if c == nil || s.feed.Covers(k.target()) {
			continue
		}
		if !c.queriedAt.IsZero() {
			c.rebase(a.At)
		}
		if c.addAnswer(n, samples[k], a.At); c.memory.pressing(a.At) {
			s.wake()
		}
	}
}

// key is namespace, pod and container.
type key [3]string

func (k key) String() string { return fmt.Sprintf("%s/%s/%s", k[0], k[1], k[2]) }
