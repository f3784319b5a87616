package backup

import (
	"regexp"
	"testing"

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
