package estimate

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

func TestOnlyProbesOfOneHostWaitForEachOther(t *testing.T) {
	p := newProber(t.Context(), nil, Options{})
	target := func(address string) *discovery.Target {
		return &discovery.Target{Labels: labels.FromStrings(model.AddressLabel, address)}
	}
	for _, test := range []struct {
		a, b     string
		sameHost bool
	}{
		{"10.0.0.1:9100", "10.0.0.1:9200", true},
		{"10.0.0.1:9100", "10.0.0.2:9100", false},
		{"node", "node:9100", true},
		{"[fd00::1]:9100", "[fd00::1]:9200", true},
		{"[fd00::1]:9100", "[fd00::2]:9100", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var ran atomic.Bool
			unlock := p.lockHost(target(test.a))
			go func() {
				p.lockHost(target(test.b))()
				ran.Store(true)
			}()
			synctest.Wait()
			if waits := !ran.Load(); waits != test.sameHost {
				t.Errorf("%s waits for %s: got %t, want %t", test.b, test.a, waits, test.sameHost)
			}
			unlock()
			synctest.Wait()
			if !ran.Load() || len(p.hosts) > 0 {
				t.Errorf("the second probe ran: %t; hosts that are still stored: %v", ran.Load(), p.hosts)
			}
		})
	}
}
