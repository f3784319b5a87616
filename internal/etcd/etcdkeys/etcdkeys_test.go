package etcdkeys

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/cbor"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var must = require.NoError

func TestResource(t *testing.T) {
	for _, c := range []struct{ key, prefix, want string }{
		{"/registry/pods/default/web", "", "pods"},
		{"/registry/minions/node.example.com", "", "nodes"},
		{"/registry/services/specs/default/web", "", "services"},
		{"/registry/services/endpoints/default/web", "", "endpoints"},
		{"/registry/example.com/widgets/default/a", "", "widgets.example.com"},
		{"/eu/1/events/default/a.1", "eu/1/", "events"},
		{"/pods/default/web", "/", "pods"},
		{"/registryx/pods/default/web", "", "/registryx/pods"},
		{"/app/1", "", "/app"},
		{"app/users/1/name", "", "app/users"},
		{"compact_rev_key", "", OtherResource},
		{"/registry/", "", OtherResource},
	} {
		if got := Resource(c.key, c.prefix); got != c.want {
			t.Errorf("Resource(%q, %q) = %q, want %q", c.key, c.prefix, got, c.want)
		}
	}
}

func FuzzQuote(f *testing.F) {
	for _, key := range []string{"/a b/ü", "a\x1b[2J", "\xff", `"a"`, "a ", "\u009b", "\u202e", ""} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		quoted := Quote(key)
		if got, err := Unquote(quoted); err != nil || got != key || !printable(quoted) {
			t.Errorf("%q is quoted as %q and unquoted as %q, %v", key, quoted, got, err)
		}
	})
}

func encode(t *testing.T, encoder runtime.Encoder, object runtime.Object) string {
	t.Helper()
	raw, err := runtime.Encode(encoder, object)
	must(t, err)
	return string(raw)
}

func encodings(t *testing.T, key, value string) (Entry, []string) {
	t.Helper()
	entry := Decode(&mvccpb.KeyValue{Key: []byte(key), Value: []byte(value)})
	asJSON, err := entry.JSON()
	must(t, err)
	asYAML, err := entry.YAML()
	must(t, err)
	return entry, []string{string(asJSON), string(asYAML)}
}

func TestDecodeHidesSecrets(t *testing.T) {
	const password = "hunter2hunter2"
	encoded := base64.StdEncoding.EncodeToString([]byte(password))
	manifest := `{"apiVersion":"v1","kind":"Secret","metadata":{"name":"db"},"stringData":{"password":"` + password + `"}}`
	secret := &corev1.Secret{
		APIVersion: "v1", Kind: "Secret",
		Name: "db", Annotations: map[string]string{
			corev1.LastAppliedConfigAnnotation: manifest, "openshift.io/token-secret.value": password,
		},
		Data: map[string][]byte{"password": []byte(password)},
	}
	asProtobuf := encode(t, protobuf.NewSerializer(scheme.Scheme, scheme.Scheme), secret)
	asJSON, err := json.Marshal(secret)
	must(t, err)
	wrapper := fmt.Sprintf(`{"apiVersion":"example.com/v1","kind":"Bundle","metadata":{"annotations":{"a":%q}},"spec":[%s]}`,
		manifest, manifest)
	for name, c := range map[string]struct{ key, value, encoding, shown string }{
		"protobuf":           {"/x/db", asProtobuf, Protobuf, "password"},
		"JSON":               {"/x/db", string(asJSON), JSON, "password"},
		"CBOR":               {"/x/db", encode(t, cbor.NewSerializer(scheme.Scheme, scheme.Scheme), secret), CBOR, "password"},
		"in another object":  {"/x/db", wrapper, JSON, "Bundle"},
		"list":               {"/x/db", `{"kind":"SecretList","items":[{"data":{"a":"` + encoded + `"}}]}`, JSON, Hidden},
		"data is no map":     {"/x/db", `{"kind":"Secret","data":"` + encoded + `"}`, JSON, Hidden},
		"YAML":               {"/x/db", "kind: Secret\ndata: {a: " + encoded + "}", Text, "may be a Secret"},
		"truncated protobuf": {"/x/db", asProtobuf[:len(asProtobuf)-8], Protobuf, "not shown"},
		"truncated JSON":     {"/x/db", string(asJSON[:len(asJSON)-1]), Text, "may be a Secret"},
		"damaged prefix":     {"/x/db", "\xff" + asProtobuf[1:], Binary, "may be a Secret"},
		"no kind":            {"/eu/secrets/a/db", `{"data":{"a":"` + encoded + `"}}`, JSON, "may be a Secret"},
		"encrypted":          {"/x/db", "k8s:enc:aescbc:v1:key1:" + password, Encrypted, "aescbc"},
	} {
		entry, outputs := encodings(t, c.key, c.value)
		for _, output := range outputs {
			leaks := strings.Contains(output, password) || strings.Contains(output, encoded)
			if leaks || entry.Encoding != c.encoding || entry.Note == "" || !strings.Contains(output, c.shown) {
				t.Errorf("%s: want encoding %s, a note, %q and no password, got\n%s", name, c.encoding, c.shown, output)
			}
		}
	}
}

func TestDecodeShowsOtherValues(t *testing.T) {
	configMap := encode(t, protobuf.NewSerializer(scheme.Scheme, scheme.Scheme), &corev1.ConfigMap{
		APIVersion: "v1", Kind: "ConfigMap", Data: map[string]string{"color": "blue"},
	})
	for _, c := range []struct{ key, value, want string }{
		{"/registry/configmaps/secrets/a", configMap, "color: blue"},
		{"/a", `{"big":9007199254740993}`, "big: 9007199254740993"},
		{"/a", `{"secretRef":{"kind":"Secret","name":"db"}}`, "name: db"},
		{"/a", "plain text", "value: plain text"},
		{"/a", "\xff\xfe", "value: //4="},
	} {
		if _, outputs := encodings(t, c.key, c.value); !strings.Contains(outputs[1], c.want) {
			t.Errorf("want %q in\n%s", c.want, outputs[1])
		}
	}
}

// FuzzOutput checks that both formats are printable and read back as the same data.
func FuzzOutput(f *testing.F) {
	for _, text := range []string{
		"\x1b]0;title\a", "\u009b2J\x7f", "a\u202eb\U000e0001", "a\rb\tc\u00a0", "two\nlines\n", " a\nb", "\n", "yes", "1", "", "null",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		value, err := json.Marshal(map[string]any{text: []any{text, nil, true, map[string]any{}}})
		must(t, err)
		_, outputs := encodings(t, "/"+text, string(value))
		for _, output := range outputs {
			if strings.ContainsFunc(output, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
				t.Errorf("unprintable output %q", output)
			}
		}
		var fromJSON, fromYAML any
		must(t, json.Unmarshal([]byte(outputs[0]), &fromJSON))
		must(t, yaml.Unmarshal([]byte(outputs[1]), &fromYAML))
		if diff := cmp.Diff(fromJSON, fromYAML); diff != "" {
			t.Errorf("JSON and YAML differ:\n%s", diff)
		}
	})
}

func TestListPagesThroughKeysOfAnySize(t *testing.T) {
	c := etcdtest.Start(t, etcdtest.Options{}).Client()
	var small []clientv3.Op
	var want []string
	for i := range 120 {
		want = append(want, fmt.Sprintf("/a/%03d", i))
		small = append(small, clientv3.OpPut(want[i], "v"))
	}
	_, err := c.Txn(t.Context()).Then(append(small, clientv3.OpPut("/", ""), clientv3.OpPut("/b", ""))...).Commit()
	must(t, err)
	// After the small keys the page has grown so far that these exceed maxPageBytes.
	for i := range 13 {
		key := fmt.Sprintf("/a/\xff%02d", i)
		_, err = c.Put(t.Context(), key, string(bytes.Repeat([]byte("x"), 1400<<10)))
		must(t, err)
		want = append(want, Quote(key))
	}
	for _, limit := range []int{61, len(want)} {
		if got := listAll(t, c, "/a/", limit); !slices.Equal(got, want) {
			t.Errorf("pages of %d have %q", limit, got)
		}
	}
	if got := listAll(t, c, "", 1000); len(got) != len(want)+2 {
		t.Errorf("got %d keys without a prefix, want %d", len(got), len(want)+2)
	}
	if page, err := List(t.Context(), c, Range{Prefix: "/a/", After: "/c"}, 1); err != nil || len(page.Items) > 0 {
		t.Errorf("after the end of the prefix: %v, %v", page, err)
	}
}

func listAll(t *testing.T, c *clientv3.Client, prefix string, limit int) (keys []string) {
	t.Helper()
	for r := (Range{Prefix: prefix}); ; {
		page, err := List(t.Context(), c, r, limit)
		must(t, err)
		for _, key := range page.Items {
			keys = append(keys, key.Key)
		}
		if page.Continue == "" {
			return keys
		}
		r.After, err = Unquote(page.Continue)
		must(t, err)
	}
}
