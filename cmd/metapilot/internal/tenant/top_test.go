package tenant

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
)

func TestTopClientsFromALog(t *testing.T) {
	const log = `Trace[1]: "List" resource:pods,user-agent:small/1,verb:LIST (01-Jan-2026 00:00:00.000) (total time: 1000ms):
Trace[2]: "List" resource:pods,user-agent:large/1,verb:LIST (01-Jan-2026 00:00:00.000) (total time: 3000ms):`
	dir := t.TempDir()
	for name, text := range map[string]string{"a.log": log, "b.log": strings.NewReplacer("[1]", "[3]", "[2]", "[4]").Replace(log), "empty.log": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for args, want := range map[string]string{
		"--traces -":                             "large/1 list pods 75% 3.0 1 - 0 (unknown) small/1",
		"--traces - --limit 1":                   "and 1 more",
		"--traces - -o json":                     `"userAgent": "large/1"`,
		"--audit-log -":                          "no audit events found",
		"--traces DIR/a.log --traces DIR/b.log":  "pods 75% 6.0 2",
		"--traces DIR/a.log DIR/b.log DIR/a.log": "pods 75% 6.0 2",
		"--traces DIR/*.log":                     "empty.log: nothing to rank",
		"--traces DIR/a.log DIR/c.log":           "no file matches",
		"demo --traces -":                        "exactly one of",
	} {
		var out bytes.Buffer
		cmd := topClientsCommand(&cli.Options{})
		cmd.SetArgs(strings.Fields(strings.ReplaceAll(args, "DIR", dir)))
		cmd.SetIn(strings.NewReader(log))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		err := cmd.ExecuteContext(t.Context())
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("%s: want %q, got %v and\n%s", args, want, err, &out)
		}
	}
}
