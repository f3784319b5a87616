package backup

import (
	"regexp"
	"testing"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

func TestRemedyForTheBackupOfAnotherOwner(t *testing.T) {
	stored, err := store.Open(agentapi.Storage{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for writer, want := range map[string]string{
		"prod/shop":  "initialData: Restore, which discards the present data.*metapilot etcd restore.*choose another prefix",
		"prod/other": "; choose another prefix$",
		"":           "; choose another prefix$",
	} {
		s := &session{Agent: &Agent{options: Options{Owner: "present", Cluster: "prod/shop"}}, store: stored}
		s.head.Owner, s.head.Cluster = "earlier", writer
		if err := s.checkOwner(nil); err == nil || !regexp.MustCompile(want).MatchString(err.Error()) {
			t.Errorf("the backup of %q: got %v, want %s", writer, err, want)
		}
	}
}

func TestClusterThatWentBackOrWasReplacedIsNotAdmitted(t *testing.T) {
	s := &session{Agent: &Agent{options: Options{MinRevision: 200}}}
	s.head.Timeline, s.head.Snapshot, s.head.ClusterID, s.head.Revision = "2", "2", "current", 100
	catalog := &store.Catalog{}
	for id, cluster := range map[string]string{"1": "replaced", "2": "current", "3": "restored"} {
		manifest := format.Manifest{ID: id, ClusterID: cluster}
		catalog.Snapshots = append(catalog.Snapshots, store.Snapshot{Manifest: manifest})
	}
	for mark, admitted := range map[replica.Mark]bool{
		{ClusterID: "current", Revision: 200}:  true,
		{ClusterID: "current", Revision: 199}:  false,
		{ClusterID: "replaced", Revision: 300}: false,
		{ClusterID: "restored", Revision: 300}: true, // Its first snapshot is stored, but not yet its head.
	} {
		if problem := s.checkIdentity(catalog, mark); (problem == "") != admitted {
			t.Errorf("%+v: got %q, want admitted=%t", mark, problem, admitted)
		}
	}
}
