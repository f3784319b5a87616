package etcdcluster

import (
	"context"
	"fmt"
	"slices"
	"testing"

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

func TestScrapeQuota(t *testing.T) {
	t.Parallel()
	etcd := etcdtest.Start(t, etcdtest.Options{TLS: true, Flags: []string{"--quota-backend-bytes=123456789"}})
	s := &session{
		Reconciler:  &Reconciler{},
		credentials: etcdaccess.Credentials{CA: etcd.CA.Cert, Cert: etcd.ClientPair.Cert, Key: etcd.ClientPair.Key},
	}
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if got := s.scrapeQuota(ctx, etcd.Members[0].ClientURL); got != 123456789 {
			return fmt.Errorf("got a quota of %d", got)
		}
		return nil
	})
}
