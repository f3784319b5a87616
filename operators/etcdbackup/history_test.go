package etcdbackup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
)

func TestHistoryLoss(t *testing.T) {
	hour := func(n int64) time.Time { return time.Date(2026, 1, 1, int(n), 0, 0, 5e8, time.UTC) }
	// In "3a", 3 is a snapshot's hour and revision, and a is its key.
	snapshots := func(text string) (all []agentapi.StoredSnapshot) {
		for s := range strings.FieldsSeq(text) {
			n := int64(s[0] - '0')
			all = append(all, agentapi.StoredSnapshot{Time: hour(n), Revision: n, KeyID: s[1:]})
		}
		return all
	}
	o := plan.Observed{Now: hour(10), Backup: &v1alpha1.EtcdBackup{}, Cluster: &v1alpha1.EtcdCluster{}}
	for _, step := range []struct {
		name, chains, archives, keys string
		retainedSince                int64
		retainedArchives             int
		after                        time.Duration
		want                         string // reason, oldestRevision, previousKeyNeeded
	}{
		{name: "encryption is turned on", chains: "1 2a", keys: "a", want: "Intact 1 false"},
		{name: "retention", chains: "2a 3a", keys: "a", retainedSince: 2, want: "Intact 2 false"},
		{name: "no snapshot has the new key yet", chains: "2a 3a", keys: "b a", retainedSince: 2, want: "Intact 2 true"},
		{name: "the key is replaced", chains: "2a 3a", keys: "b", retainedSince: 2, want: "KeyMissing 0 true"},
		{name: "a new snapshot hides nothing", chains: "2a 3a 4b", keys: "b", retainedSince: 2, want: "KeyMissing 4 true"},
		{name: "the key is back", chains: "2a 3a 4b", keys: "b a", retainedSince: 2, want: "Intact 2 true"},
		{name: "a lifecycle rule", chains: "4b", keys: "b a", retainedSince: 2, want: "ObjectsMissing 4 false"},
		{name: "retention passes the loss", chains: "5b", archives: "4b", keys: "b", retainedSince: 5, retainedArchives: 1, want: "Intact 5 false"},
		{name: "a daily snapshot is deleted", chains: "5b", keys: "b", retainedSince: 5, retainedArchives: 1, want: "ObjectsMissing 5 false"},
		{name: "the bucket was emptied", chains: "7b", keys: "b", want: "ObjectsMissing 7 false"},
		{name: "23 hours later", chains: "7b", keys: "b", after: 23 * time.Hour, want: "ObjectsMissing 7 false"},
		{name: "a day later", chains: "7b", keys: "b", after: time.Hour, want: "Intact 7 false"},
	} {
		stored := &agentapi.History{
			Chains: snapshots(step.chains), Archives: snapshots(step.archives),
			Retained: agentapi.Retained{Since: hour(step.retainedSince), Archives: step.retainedArchives},
		}
		o.Now = o.Now.Add(step.after)
		o.Agent.Report = &plan.Report{
			OldestRevision: stored.Chains[0].Revision, LastSnapshot: &v1alpha1.BackupSnapshot{},
			History: restorable(stored, strings.Fields(step.keys)),
		}
		p := plan.Decide(o)
		o.Backup.Status = p.Status
		c := apimeta.FindStatusCondition(p.Conditions, v1alpha1.HistoryIntactCondition)
		if got := fmt.Sprintf("%s %d %t", c.Reason, p.Status.OldestRevision, p.Status.PreviousKeyNeeded); got != step.want {
			t.Errorf("%s: got %q (%s), want %q", step.name, got, c.Message, step.want)
		}
	}
}

func TestCredentialsAreLostWithTheBackup(t *testing.T) {
	o := plan.Observed{Backup: &v1alpha1.EtcdBackup{}, Cluster: &v1alpha1.EtcdCluster{}}
	o.Backup.Spec.Storage.EncryptionSecretRef = &v1alpha1.SecretRef{Name: "key"}
	o.Backup.Status = v1alpha1.EtcdBackupStatus{IncludesCredentials: true, CredentialsDigest: "d"}
	for name, tc := range map[string]struct {
		history *plan.History
		want    bool
	}{"the agent has not read the storage": {nil, true}, "the storage is empty": {&plan.History{}, false}} {
		o.Agent.Report = &plan.Report{History: tc.history}
		p := plan.Decide(o)
		included := apimeta.IsStatusConditionTrue(p.Conditions, v1alpha1.CredentialsIncludedCondition)
		if included != tc.want || (p.Status.CredentialsDigest != "") != tc.want {
			t.Errorf("%s: CredentialsIncluded is %t, and the digest %q", name, included, p.Status.CredentialsDigest)
		}
	}
}
