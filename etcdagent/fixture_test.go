package etcdagent_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// The fixtures are backups as users have them. Never change them: a new format gets a new folder.
const fixtures, currentFixtures = "testdata/v1", "testdata/v2"

// TestRecordFixture stores snapshots at revisions 2 and 3, and one delta for each of the revisions 3 to 6.
func TestRecordFixture(t *testing.T) {
	if _, err := os.Stat(currentFixtures); !*record || err == nil {
		t.Skip("runs only with -record, and without a fixture")
	}
	must(t, os.MkdirAll(currentFixtures, 0o755))
	for _, prefix := range []string{"plain", "encrypted"} {
		r := newRig(t, etcdtest.Options{})
		r.options.Storage, r.options.HashInterval = agentapi.Storage{Dir: currentFixtures, Prefix: prefix}, 1
		if prefix == "encrypted" {
			r.encrypt()
			r.options.Storage.KeyFile = fixtures + "/key.txt"
		}
		r.put("a", "first")
		agent := r.startAgent()
		agent.catchUp()
		r.put("b", "second")
		agent.catchUp()
		agent.snapshot("second")
		_, err := pb.NewLeaseClient(r.ActiveConnection()).LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 0x1234, TTL: 3600})
		must(t, err)
		for _, ops := range [][]clientv3.Op{
			{clientv3.OpPut("c", "leased", clientv3.WithLease(0x1234))},
			{clientv3.OpDelete("a"), clientv3.OpPut("b", "changed")},
			{clientv3.OpPut("d", "last")},
		} {
			response, err := r.Txn(t.Context()).Then(ops...).Commit()
			must(t, err)
			agent.catchUp()
			r.waitVerified(response.Header.Revision)
		}
		agent.stop()
		heads, _ := filepath.Glob(filepath.Join(currentFixtures, prefix, "heads", "*"))
		for _, superseded := range heads[:len(heads)-1] {
			must(t, os.Remove(superseded))
		}
	}
}

// fixture is a copy of a recorded backup.
type fixture struct {
	*rig
	request restore.Request
}

func copyFixture(t *testing.T, folder string) *fixture {
	f := &fixture{rig: &rig{t: t}}
	f.options.Storage = agentapi.Storage{Dir: t.TempDir(), KeyFile: fixtures + "/key.txt"}
	must(t, os.CopyFS(f.options.Storage.Dir, os.DirFS(filepath.Join("testdata", folder))))
	return f
}

// path returns the last file that matches.
func (f *fixture) path(pattern string) string {
	paths, _ := filepath.Glob(filepath.Join(f.options.Storage.Dir, pattern))
	return paths[len(paths)-1]
}

func (f *fixture) remove(patterns ...string) {
	for _, pattern := range patterns {
		must(f.t, os.Remove(f.path(pattern)))
	}
}

func (f *fixture) read(pattern string) []byte {
	data, err := os.ReadFile(f.path(pattern))
	must(f.t, err)
	return data
}

func (f *fixture) write(pattern string, data []byte) { writeFile(f.t, f.path(pattern), string(data)) }

func (f *fixture) replace(pattern, from, to string) {
	f.write(pattern, bytes.ReplaceAll(f.read(pattern), []byte(from), []byte(to)))
}

func (f *fixture) editHead(edit func(*format.Head)) {
	var head format.Head
	name := store.V1HeadName
	if _, err := os.Stat(filepath.Join(f.options.Storage.Dir, name)); err != nil {
		name = "heads/*.json"
	}
	must(f.t, format.UnmarshalDocument(name, f.read(name), &head))
	edit(&head)
	data, err := format.MarshalDocument(head)
	must(f.t, err)
	f.write(name, data)
}

func (f *fixture) useKey(text string) {
	f.options.Storage.KeyFile = writeFile(f.t, filepath.Join(f.t.TempDir(), "key"), text)
}

func (f *fixture) try() (restore.Result, error) {
	b, err := restore.Open(f.options.Storage)
	if err != nil {
		return restore.Result{}, err
	}
	return b.Verify(f.t.Context(), f.request, f.t.TempDir())
}

func TestEveryVersionStillOpens(t *testing.T) {
	for _, prefix := range []string{"v1/plain", "v1/encrypted", "v2/plain", "v2/encrypted"} {
		f, path := copyFixture(t, prefix), filepath.Join(t.TempDir(), "db")
		result, err := f.backup().Restore(t.Context(), restore.Request{Owner: "tenant-a"}, path)
		must(t, err)
		want := map[string]string{
			"b": `"changed" created 3 modified 5 version 2 lease 0`,
			"c": `"leased" created 4 modified 4 version 1 lease 1234`,
			"d": `"last" created 6 modified 6 version 1 lease 0`,
		}
		if diff := cmp.Diff(want, fileContent(t, path)); diff != "" || result.VerifiedRevision != 6 || result.Keys != 3 {
			t.Errorf("%s: %+v\n%s", prefix, result, diff)
		}
		if result, err := f.try(); err != nil || result.HasBundle != strings.HasSuffix(prefix, "encrypted") {
			t.Errorf("%s: %+v, %v", prefix, result, err)
		}
		var got [][3]int64
		for _, chain := range f.chains() {
			got = append(got, [3]int64{chain.Revision, chain.LastRevision, int64(chain.Deltas)})
		}
		if diff := cmp.Diff([][3]int64{{2, 3, 1}, {3, 6, 3}}, got); diff != "" {
			t.Errorf("%s: the chains differ:\n%s", prefix, diff)
		}
	}
}

func TestRefusals(t *testing.T) {
	const snapshot, manifest, middle, last = "snapshots/*.snapshot", "snapshots/*.json", "deltas/*5.delta", "deltas/*6.delta"
	for name, tc := range map[string]struct {
		reason, mentions string
		change           func(*fixture)
	}{
		"missing delta":      {agentapi.ReasonMissingDelta, "5 to 5", func(f *fixture) { f.remove(middle) }},
		"missing last delta": {agentapi.ReasonMissingDelta, "6 to 6", func(f *fixture) { f.remove(last) }},
		"missing delta before a revision": {agentapi.ReasonMissingDelta, "restored is 4", func(f *fixture) {
			f.remove(middle)
			f.request.Revision = 6
		}},
		"missing delta before a time": {agentapi.ReasonMissingDelta, "6 to 6", func(f *fixture) {
			f.request.Time = f.chains()[1].Until
			f.remove(last)
		}},
		"missing snapshot": {agentapi.ReasonMissingSnapshot, ".snapshot", func(f *fixture) { f.remove(snapshot) }},
		"missing chain":    {agentapi.ReasonMissingSnapshot, ".json", func(f *fixture) { f.remove(snapshot, manifest) }},
		"missing head":     {agentapi.ReasonTruncated, "restore revision 6", func(f *fixture) { f.remove(store.V1HeadName) }},
		"missing bundle":   {agentapi.ReasonMissingBundle, store.V1BundleName, func(f *fixture) { f.remove(store.V1BundleName) }},
		"swapped delta":    {agentapi.ReasonCorrupt, "written as", func(f *fixture) { f.write(last, f.read(middle)) }},
		"edited manifest":  {agentapi.ReasonCorrupt, "checksum", func(f *fixture) { f.replace(manifest, "fleet/a", "fleet/b") }},
		"newer head":       {agentapi.ReasonNewerFormat, "version 3", func(f *fixture) { f.replace(store.V1HeadName, `t": 1`, `t": 3`) }},
		"other hash": {agentapi.ReasonHashMismatch, "revision 6", func(f *fixture) {
			f.editHead(func(h *format.Head) { h.Checkpoint.Hash++ })
		}},
		"foreign snapshot": {agentapi.ReasonForeign, "tenant-b", func(f *fixture) {
			s, err := store.Open(f.options.Storage)
			must(f.t, err)
			name := "snapshots/" + filepath.Base(f.path(snapshot))
			f.remove(snapshot)
			_, err = s.PutObject(f.t.Context(), name, "tenant-b", strings.NewReader("data"))
			must(f.t, err)
		}},
		"foreign manifest": {agentapi.ReasonForeign, "but the backup belongs to", func(f *fixture) {
			f.editHead(func(h *format.Head) { h.Owner = "tenant-b" })
		}},
		"swapped manifest": {agentapi.ReasonCorrupt, "it describes snapshot", func(f *fixture) {
			f.write(manifest, f.read("snapshots/0000000001-*.json"))
		}},
		"missing manifests": {agentapi.ReasonMissingSnapshot, ".json", func(f *fixture) { f.remove(manifest, manifest) }},
		"truncated head": {agentapi.ReasonTruncated, "restore revision 6", func(f *fixture) {
			f.write(store.V1HeadName, f.read(store.V1HeadName)[:100])
		}},
		"delta that ends before its name": {agentapi.ReasonCorrupt, "ends at revision 5", func(f *fixture) {
			f.remove(last)
			path := f.path(middle)
			must(f.t, os.Rename(path, strings.Replace(path, "0000000000000000005_", "0000000000000000006_", 1)))
		}},
		"revision and time": {agentapi.ReasonInvalidConfig, "either", func(f *fixture) {
			f.request = restore.Request{Revision: 4, Time: time.Now()}
		}},
		"unreadable key file": {agentapi.ReasonMissingKey, "cannot read", func(f *fixture) { f.options.Storage.KeyFile += ".none" }},
		"other owner":         {agentapi.ReasonForeign, "tenant-a", func(f *fixture) { f.request.Owner = "tenant-b" }},
		"other name":          {agentapi.ReasonForeign, "fleet/a", func(f *fixture) { f.request.Cluster = "fleet/b" }},
		"wrong key":           {agentapi.ReasonWrongKey, "another key", func(f *fixture) { f.useKey(newKey(f.t)) }},
		"not a key":           {agentapi.ReasonWrongKey, "line 2", func(f *fixture) { f.useKey("\npassword") }},
		"post-quantum key":    {agentapi.ReasonWrongKey, "-pq=false", func(f *fixture) { f.useKey(postQuantumKey(f.t)) }},
		"empty key":           {agentapi.ReasonMissingKey, "age-keygen", func(f *fixture) { f.useKey("") }},
		"no key":              {agentapi.ReasonMissingKey, "encrypted", func(f *fixture) { f.options.Storage.KeyFile = "" }},
		"other prefix":        {agentapi.ReasonNoBackup, "other", func(f *fixture) { f.options.Storage.Prefix = "other" }},
		"escaping prefix":     {agentapi.ReasonInvalidConfig, "..", func(f *fixture) { f.options.Storage.Prefix = "../other" }},
		"no directory":        {agentapi.ReasonBucketNotFound, "none", func(f *fixture) { f.options.Storage.Dir += "/none" }},
		"future revision":     {agentapi.ReasonOutOfRange, "2 to 6", func(f *fixture) { f.request.Revision = 7 }},
		"early time":          {agentapi.ReasonOutOfRange, "1970", func(f *fixture) { f.request.Time = time.Unix(1, 0) }},
	} {
		t.Run(name, func(t *testing.T) {
			f := copyFixture(t, "v1/encrypted")
			tc.change(f)
			_, err := f.try()
			if wantReason(t, err, tc.reason); !strings.Contains(err.Error(), tc.mentions) {
				t.Errorf("%q does not mention %q", err, tc.mentions)
			}
		})
	}
}

func TestDamageAnywhereIsNamed(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	for _, prefix := range []string{"plain", "encrypted"} {
		f := copyFixture(t, "v1/"+prefix)
		for _, pattern := range []string{"snapshots/*.snapshot", "deltas/*5.delta"} {
			original := f.read(pattern)
			for _, at := range append(random.Perm(len(original))[:20], 0, 8, 9, len(original)-1) {
				f.write(pattern, original[:at])
				_, err := f.try()
				wantReason(t, err, agentapi.ReasonTruncated)
				damaged := bytes.Clone(original)
				damaged[at] ^= 1 << random.IntN(8)
				f.write(pattern, damaged)
				_, err = f.try()
				wantReason(t, err, agentapi.ReasonCorrupt)
			}
			f.write(pattern, original)
		}
	}
}

func TestWhatIsAcceptedOnRequest(t *testing.T) {
	key, err := os.ReadFile(fixtures + "/key.txt")
	must(t, err)
	f := copyFixture(t, "v1/encrypted")
	f.useKey("\ufeff" + strings.ReplaceAll(newKey(t)+"\n "+string(key), "\n", "\r\n"))
	f.remove("deltas/*5.delta", store.V1HeadName)
	f.request = restore.Request{Revision: 4, Owner: "tenant-b", AllowForeign: true}
	if result, err := f.try(); err != nil || result.Revision != 4 || !result.Foreign || result.HighestRevision != 6 {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestTimeWhileTheAgentWasDownIsRefused(t *testing.T) {
	f := copyFixture(t, "v1/plain")
	stopped, name := f.chains()[1].Until, filepath.Base(f.path("deltas/*6.delta"))
	delta := store.Delta{Timeline: name[:strings.Index(name, "_")], First: 7, Last: 7}
	var object bytes.Buffer
	w, err := format.NewWriter(&object, format.Keys{}, format.Label{Owner: "tenant-a", Place: delta.Place()})
	must(t, err)
	must(t, format.Revision{Number: 7, After: stopped, Seen: stopped.Add(time.Hour)}.Record().Encode(w))
	must(t, w.Close())
	writeFile(t, filepath.Join(f.options.Storage.Dir, delta.Name()), object.String())
	f.editHead(func(h *format.Head) { h.Revision, h.Until = 7, stopped.Add(time.Hour) })

	_, err = f.verify(restore.Request{Time: stopped.Add(10 * time.Minute)})
	wantReason(t, err, agentapi.ReasonOutOfRange)
	if result, err := f.verify(restore.Request{Time: stopped.Add(time.Second)}); err != nil || result.Revision != 6 {
		t.Errorf("got %+v, %v, want revision 6", result, err)
	}
}

func TestListShowsEveryChainThatCannotBeRestored(t *testing.T) {
	const snapshot, manifest = "snapshots/*.snapshot", "snapshots/*.json"
	for i, tc := range []struct {
		reason string
		change func(*fixture)
	}{
		{agentapi.ReasonMissingSnapshot, func(f *fixture) { f.remove(snapshot) }},
		{agentapi.ReasonMissingSnapshot, func(f *fixture) { f.remove(manifest) }},
		{agentapi.ReasonCorrupt, func(f *fixture) { f.write(snapshot, append(f.read(snapshot), 0)) }},
		{agentapi.ReasonCorrupt, func(f *fixture) { f.write(manifest, []byte("not JSON")) }},
		{agentapi.ReasonMissingDelta, func(f *fixture) { f.remove("deltas/*5.delta") }},
	} {
		f := copyFixture(t, "v1/plain")
		tc.change(f)
		chains := f.chains()
		if len(chains) != 2 || chains[0].Problem != nil || chains[1].Problem == nil || chains[1].Problem.Reason != tc.reason {
			t.Errorf("case %d: got %+v, want %s for the second chain only", i, chains, tc.reason)
		}
	}
}

func TestDamagedKeyIsNotQuoted(t *testing.T) {
	f, key := copyFixture(t, "v2/encrypted"), strings.TrimSpace(newKey(t))
	f.useKey(key[:len(key)-1])
	_, err := f.try()
	wantReason(t, err, agentapi.ReasonWrongKey)
	if strings.Contains(strings.ToUpper(err.Error()), key[20:30]) {
		t.Errorf("the error quotes the key: %v", err)
	}
}
