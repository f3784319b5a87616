package member

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

func TestParseAlarms(t *testing.T) {
	got := parseAlarms([]string{"etcdserver: no leader", "memberID:18446744073709551615 alarm:NOSPACE ", "alarm:CORRUPT "})
	want := []plan.Alarm{{Type: plan.CorruptAlarm}, {MemberID: 1<<64 - 1, Type: plan.NoSpaceAlarm}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMetrics(t *testing.T) {
	t.Parallel()
	etcd := etcdtest.Start(t, etcdtest.Options{TLS: true, Flags: []string{"--quota-backend-bytes=123456789"}})
	a := Access{Credentials: etcdaccess.Credentials{CA: etcd.CA.Cert, Cert: etcd.ClientPair.Cert, Key: etcd.ClientPair.Key}}
	const quota = "etcd_server_quota_backend_bytes"
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if got := a.Metrics(ctx, etcd.Members[0].ClientURL, quota); len(got) != 1 || got[quota] != 123456789 {
			return fmt.Errorf("got %v", got)
		}
		return nil
	})
}

// A slow connection, as on a saturated machine, uses up the time of the first read.
func TestSlowConnectionIsNoLossOfQuorum(t *testing.T) {
	t.Parallel()
	etcd := etcdtest.Start(t, etcdtest.Options{})
	a := Access{Dialer: func(ctx context.Context, address string) (net.Conn, error) {
		time.Sleep(readTimeout)
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}}
	if state := a.Probe(t.Context(), []string{etcd.Members[0].ClientURL})[0]; !state.Linearized {
		t.Errorf("a healthy member is reported as %+v", state)
	}
}

func TestLeaderHandsOverBeforeItsRestart(t *testing.T) {
	t.Parallel()
	etcd, a := etcdtest.Start(t, etcdtest.Options{Members: 3}), Access{}
	var endpoints []string
	for _, m := range etcd.Members {
		endpoints = append(endpoints, m.ClientURL)
	}
	leader := func() int { return slices.IndexFunc(a.Probe(t.Context(), endpoints), State.Leads) }
	before := leader()
	if err := a.HandOver(t.Context(), endpoints[before]); err != nil || leader() == before {
		t.Fatalf("member %d still leads: %v", before, err)
	}
}

func TestConnectionErrorsNameOnlyTheCause(t *testing.T) {
	t.Parallel()
	const cause = `lookup "etcd-0": no such host`
	a := Access{Dialer: func(context.Context, string) (net.Conn, error) { return nil, errors.New(cause) }}
	if got := a.Probe(t.Context(), []string{"http://127.0.0.1:1"})[0].Error; got != cause {
		t.Errorf("got %s, want %s", got, cause)
	}
}
