package agentrun

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// hack/compat-baseline records the bundles, and make compat runs this test.
func TestReleasedCABundlesLoadCompletely(t *testing.T) {
	paths, err := filepath.Glob("../../../hack/compat/testdata/released/*/credentials/etcd-bundle.json")
	if len(paths) == 0 {
		t.Fatalf("no release has a bundle: %v", err)
	}
	for _, path := range paths {
		stored, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		bundle, err := ParseCABundle(stored)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		var want map[string]any
		if err := json.Unmarshal(stored, &want); err != nil {
			t.Fatal(err)
		}
		encoded := func(ca CA) map[string]any {
			return map[string]any{"cert": base64.StdEncoding.EncodeToString(ca.Cert), "key": base64.StdEncoding.EncodeToString(ca.Key)}
		}
		got := map[string]any{"format": bundle.Format, "clientCA": encoded(bundle.Client), "peerCA": encoded(bundle.Peer)}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-stored +loaded):\n%s", path, diff)
		}
	}
}

func TestJoinedBundlesHaveTheFieldsOfBoth(t *testing.T) {
	cluster, tenant := []byte(`{"format":"a"}`), []byte(`{"version":1}`)
	for want, got := range map[string][]byte{
		`{"format":"a","version":1}`: JoinBundles(cluster, tenant),
		string(cluster):              JoinBundles(cluster, nil),
		string(tenant):               JoinBundles(nil, tenant),
	} {
		if string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
