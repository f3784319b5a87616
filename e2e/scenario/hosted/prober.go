package hosted

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Prober continuously writes to a tenant and reads from it, with retries.
type Prober struct {
	tc             *Tenant
	stop           context.CancelFunc
	done           sync.WaitGroup
	tries, retried int
	failed         []string // errors that remained after all retries
}

var retryDelays = []time.Duration{100 * time.Millisecond, 500 * time.Millisecond, 1400 * time.Millisecond}

// Probe starts a Prober, which runs until it is stopped or the test ends.
func Probe(tc *Tenant) *Prober {
	ctx, stop := context.WithCancel(tc.Context())
	p := &Prober{tc: tc, stop: stop}
	p.done.Go(func() {
		for ctx.Err() == nil {
			p.tries++
			err := p.writeAndRead(ctx)
			for i := 0; err != nil && i < len(retryDelays); i++ {
				p.retried++
				time.Sleep(retryDelays[i])
				err = p.writeAndRead(ctx)
			}
			if err != nil && ctx.Err() == nil {
				p.failed = append(p.failed, fmt.Sprintf("%s: %v", time.Now().Format(time.TimeOnly), err))
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	return p
}

func (p *Prober) writeAndRead(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	patch := fmt.Appendf(nil, `{"data":{"tries":"%d"}}`, p.tries)
	configMaps := p.tc.API.CoreV1().ConfigMaps("default")
	if _, err := configMaps.Patch(ctx, "probe", types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		return err
	}
	_, err := configMaps.Get(ctx, "probe", metav1.GetOptions{})
	return err
}

// Stop ends the prober, and returns the number of requests and of those that failed despite retries.
func (p *Prober) Stop() (requests, failed int) {
	p.stop()
	p.done.Wait()
	return p.tries, len(p.failed)
}

// MustHaveSeenNoFailure stops the prober, and fails the test if a request failed or too few were made.
func (p *Prober) MustHaveSeenNoFailure(minRequests int) {
	p.tc.Helper()
	p.Stop()
	p.tc.Logf("%d requests, %d tried again, %d failed", p.tries, p.retried, len(p.failed))
	if p.tries < minRequests {
		p.tc.Errorf("the prober asked only %d times, so it proves little", p.tries)
	}
	if len(p.failed) > 0 {
		p.tc.Errorf("%d of %d requests failed, also when retried:\n%s", len(p.failed), p.tries, strings.Join(p.failed, "\n"))
	}
}
