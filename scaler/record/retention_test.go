package record

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestRecordsOfALargeFleet(t *testing.T) {
	for name, tc := range map[string]struct {
		newestFirst string
		share       int
		want        string
	}{
		"one sort has the whole share":  {"etcd 30, etcd 31, etcd 32, etcd 33, etcd 34", 4, "etcd 34"},
		"two sorts have a half each":    {"etcd 30, etcd 31, etcd 32, etcd 33 Hold, etcd 34 Hold, etcd 35 Hold", 4, "etcd 32, etcd 35 Hold"},
		"the newest of each sort stays": {"etcd 30, etcd 31, etcd 32 Down, etcd 33 Down, etcd 34 Restart, etcd 35 Restart", 2, "etcd 31, etcd 33 Down, etcd 35 Restart"},
		"and for a day the one before":  {"etcd 1 Hold, etcd 2 Hold, etcd 3 Hold", 0, "etcd 3 Hold"},
		"rules do not evict the size":   {"gateway 30 Protect, gateway 31 Protect, gateway 32", 2, "gateway 31 Protect"},
		"added servers count for a day": {"api 1, api 2, api 23 Checked, api 24 Checked", 2, "api 24 Checked"},
		"so do larger requests":         {"api 1, api 2, api 23 Request, api 24 Request", 2, "api 24 Request"},
		"a rescue stays for a day":      {"etcd 1, etcd 2, etcd 3, etcd 4 oom, etcd 25 oom", 2, "etcd 3, etcd 25 oom"},
	} {
		if got := dropped(t, Retention{Keep: 50, Share: tc.share, MaxAge: 720 * time.Hour}, tc.newestFirst); !slices.Equal(got, fields(tc.want)) {
			t.Errorf("%s: dropped are %q, want %s", name, got, tc.want)
		}
	}
}

func TestTheRecordBeforeTheNewestStaysWhileItMatters(t *testing.T) {
	for name, tc := range map[string]struct {
		newest, before string
		is, was        v1alpha1.RecordPhase
		stays          bool
	}{
		"it is over":             {"etcd 0", "etcd 72", v1alpha1.PhaseApplied, v1alpha1.PhaseSuperseded, false},
		"the newest may fail":    {"etcd 0", "etcd 72", "", v1alpha1.PhaseSuperseded, true},
		"its late check is due":  {"etcd 0", "etcd 25", v1alpha1.PhaseApplied, v1alpha1.PhaseVerified, true},
		"it added an API server": {"etcd 0", "etcd 72 Checked", v1alpha1.PhaseApplied, v1alpha1.PhaseDegraded, true},
		"it was regretted":       {"etcd 0 Down", "etcd 72 Down", v1alpha1.PhaseApplied, v1alpha1.PhaseRegretted, true},
		"that was two weeks ago": {"etcd 0 Down", "etcd 336 Down", v1alpha1.PhaseApplied, v1alpha1.PhaseRegretted, false},
	} {
		all := []*v1alpha1.ScalingRecord{aged(t, tc.newest), aged(t, tc.before)}
		all[0].Status.Phase, all[1].Status.Phase = tc.is, tc.was
		if stays := len(Retention{Keep: 50, MaxAge: 720 * time.Hour}.Expired(all, noon)) == 0; stays != tc.stays {
			t.Errorf("%s: it stays: %t", name, stays)
		}
	}
}

// dropped returns the pruned ones of records in the format of aged, with no check due; the suffix oom marks an OOM rescue.
func dropped(t *testing.T, k Retention, newestFirst string) (got []string) {
	t.Helper()
	var all []*v1alpha1.ScalingRecord
	for _, one := range fields(newestFirst) {
		words, killed := strings.CutSuffix(one, " oom")
		r := aged(t, words)
		r.Name, r.Status.Phase = one, v1alpha1.PhaseEscalated
		if killed {
			r.Spec.Source = "oom"
		}
		all = append(all, r)
	}
	for _, r := range k.Expired(all, noon) {
		got = append(got, r.Name)
	}
	return got
}
