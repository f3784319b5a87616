package manifest

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func secretYAML(name string) string {
	return "apiVersion: v1\nkind: Secret\nmetadata: {name: " + name + "}\n"
}

func secretJSON(name string) string {
	return `{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "` + name + `"}}`
}

func utf16(t *testing.T, text string, order unicode.Endianness, bom unicode.BOMPolicy) string {
	encoded, err := unicode.UTF16(order, bom).NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func positions(objects []Object) (all []string) {
	for _, o := range objects {
		all = append(all, fmt.Sprintf("%s %s:%d", o.GetKind(), o.GetName(), o.Line))
	}
	return all
}

func TestDecodeReadsEveryDocument(t *testing.T) {
	two := secretYAML("a") + "---\n" + secretYAML("b")
	for name, tc := range map[string]struct {
		text          string
		first, second int
	}{
		"plain":               {two, 1, 5},
		"CRLF":                {strings.ReplaceAll(two, "\n", "\r\n"), 1, 5},
		"CR":                  {strings.ReplaceAll(two, "\n", "\r"), 1, 5},
		"byte order marks":    {"\ufeff---\n" + secretYAML("a") + "\ufeff---\n" + secretYAML("b"), 2, 6},
		"UTF-16LE":            {utf16(t, two, unicode.LittleEndian, unicode.UseBOM), 1, 5},
		"UTF-16BE":            {utf16(t, two, unicode.BigEndian, unicode.UseBOM), 1, 5},
		"UTF-16 without mark": {utf16(t, two, unicode.LittleEndian, unicode.IgnoreBOM), 1, 5},
		"comments":            {"# c\n--- # c\n" + secretYAML("a") + "---\n---#c\n" + secretYAML("b") + "---", 3, 8},
		"end marker":          {secretYAML("a") + "...\n" + secretYAML("b"), 1, 5},
		"text after a marker": {secretYAML("a") + "--- " + secretJSON("b"), 1, 4},
		"JSON stream":         {secretJSON("a") + "\n\n" + secretJSON("b") + "\n", 1, 3},
		"JSON on one line":    {secretJSON("a") + secretJSON("b"), 1, 1},
		"JSON with tabs":      {strings.ReplaceAll(secretJSON("a"), ", ", ",\n\t") + "\n" + secretJSON("b"), 1, 4},
		"JSON and YAML":       {secretJSON("a") + "\n---\n" + secretYAML("b"), 1, 3},
		"List":                {"apiVersion: v1\nkind: List\nitems:\n- " + secretJSON("a") + "\n- " + secretJSON("b"), 4, 5},
		"typed list":          {"apiVersion: v1\nkind: SecretList\nitems:\n- metadata: {name: a}\n- metadata: {name: b}", 4, 5},
	} {
		objects, err := Decode("f", []byte(tc.text))
		want := []string{fmt.Sprint("Secret a:", tc.first), fmt.Sprint("Secret b:", tc.second)}
		if got := positions(objects); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestDecodeRejectsOtherEncodings(t *testing.T) {
	for text, want := range map[string]string{
		secretYAML("a") + "# caf\xe9\n": "f:4: the text is neither UTF-8 nor UTF-16",
		"\xff\xfea\x00b":                "truncated UTF-16",
		"\xff\xfe\x00\x00a\x00\x00\x00": "save the file as UTF-8",
	} {
		if _, err := Decode("f", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestReadDirectory(t *testing.T) {
	directory := t.TempDir()
	for name, text := range map[string]string{
		"a.yaml": secretYAML("a"), "b.yml": secretYAML("b"), "c.json": secretJSON("c"), "sub/d.yaml": secretYAML("d"),
		"README.md": "text", ".hidden.yaml": "[", "kustomization.yaml": "resources: [a.yaml]",
	} {
		path := filepath.Join(directory, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for recursive, want := range map[bool]string{false: "abcs, 2 ignored", true: "abcds, 1 ignored"} {
		input, err := Read([]string{directory, Stdin}, recursive, strings.NewReader(secretYAML("s")))
		names := ""
		for _, o := range input.Objects {
			names += o.GetName()
		}
		if got := fmt.Sprintf("%s, %d ignored", names, len(input.Ignored)); err != nil || got != want {
			t.Errorf("recursive=%t: got %q, %v; want %q", recursive, got, err, want)
		}
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestReadStopsAtTheLimit(t *testing.T) {
	if _, err := Read([]string{Stdin}, false, endless{}); err == nil || !strings.Contains(err.Error(), "limit of 32 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestDecodeAllocatesLinearly(t *testing.T) {
	allocated := func(documents int) uint64 {
		text := []byte(strings.Repeat("---\n"+secretYAML("a"), documents))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if objects, err := Decode("f", text); err != nil || len(objects) != documents {
			t.Fatalf("got %d objects: %v", len(objects), err)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if small, large := allocated(300), allocated(3000); large > 12*small {
		t.Errorf("300 documents allocate %d bytes, and 3,000 allocate %d", small, large)
	}
}
