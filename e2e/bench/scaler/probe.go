package main

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// prober sends small requests continuously.
type prober struct {
	stop   context.CancelFunc
	done   chan struct{}
	failed int
	sent   int
	down   time.Duration // for how long no request succeeded
}

const probeTimeout = 5 * time.Second

func probe(ctx context.Context, config *rest.Config) *prober {
	ctx, stop := context.WithCancel(ctx)
	p := &prober{stop: stop, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		client, err := kubernetes.NewForConfig(config)
		if err != nil {
			p.failed++ // Otherwise a prober that sends nothing would report no failures.
			return
		}
		p.run(ctx, client)
	}()
	return p
}

func (p *prober) run(ctx context.Context, client *kubernetes.Clientset) {
	previousEnd := time.Now()
	for ctx.Err() == nil {
		requestCtx, cancel := context.WithTimeout(ctx, probeTimeout)
		_, err := client.CoreV1().Namespaces().Get(requestCtx, "kube-system", metav1.GetOptions{})
		cancel()
		if ctx.Err() != nil {
			return
		}
		p.sent++
		if now := time.Now(); err != nil {
			p.failed++
			p.down += now.Sub(previousEnd)
		}
		previousEnd = time.Now()
		time.Sleep(100 * time.Millisecond)
	}
}

// end stops the prober, and returns the numbers of failed and sent requests.
func (p *prober) end() (failed, sent int) {
	p.stop()
	<-p.done
	return p.failed, p.sent
}
