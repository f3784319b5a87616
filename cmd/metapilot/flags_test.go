package main

import (
	"strings"
	"testing"
)

// Each flag is given a value that the command rejects, which shows that it arrives under either name.
func TestFlagAliases(t *testing.T) {
	for _, tc := range []struct{ command, name, alias, value, want string }{
		{"scale-downs", "--limit", "--top", "0", "invalid --limit 0"},
		{"downs", "--limit", "--top", "0", "invalid --limit 0"},
		{"report", "--limit", "--top", "0", "invalid --limit 0"},
		{"report", "--group-by", "--by", "colour", `cannot group by "colour"`},
		{"report --saved latest", "--group-by", "--by", "namespace", "--group-by cannot be used with --saved"},
		{"report --saved latest", "--limit", "--top", "5", "--limit cannot be used with --saved"},
		{"report", "--prometheus-url", "--prometheus", "ftp://", "requires --output html"},
		{"snapshot -o -", "--prometheus-url", "--prometheus", "ftp://", "invalid Prometheus URL"},
		{"simulate --from s", "--filename", "--policy", "missing.yaml", "open missing.yaml"},
		{"simulate --from s -f p", "--limit", "--top", "0", "invalid --limit 0"},
		{"override a etcd --cpu 1 --reason r", "--duration", "--for", "-1h", "invalid --duration -1h"},
		{"gitops report", "--limit", "--top", "0", "invalid --limit 0"},
		{"gitops report", "--max-snapshot-age", "--stale", "week", `invalid duration "week"`},
		{"gitops propose", "--max-snapshot-age", "--stale", "week", `invalid duration "week"`},
		{"gitops propose", "--min-change-percent", "--least", "0", "invalid --min-change-percent 0"},
		{"gitops propose", "--max-change-percent", "--most", "0", "invalid --max-change-percent 0"},
		{"gitops propose", "--expires-after", "--lasts", "1h", "invalid --expires-after 1h"},
	} {
		help, _, err := metapilot(t, append(strings.Fields(tc.command), "--help")...)
		if err != nil || !strings.Contains(help, "Alias of "+tc.name+".") {
			t.Errorf("help of %s does not point from %s to %s: %v\n%s", tc.command, tc.alias, tc.name, err, help)
		}
		for _, flag := range []string{tc.name, tc.alias} {
			args := append(strings.Fields(tc.command), flag, tc.value, "--kubeconfig", "missing")
			if _, _, err := metapilot(t, args...); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("metapilot %s: got %v, want %q", strings.Join(args, " "), err, tc.want)
			}
		}
	}
}

func TestInvalidArguments(t *testing.T) {
	for args, want := range map[string]string{
		"status -o yml":              `invalid --output "yml": must be one of json, table, wide, yaml`,
		"gitops rendr":               `unknown command "rendr" for "metapilot gitops"; did you mean render?`,
		"gitops deploy":              "see metapilot gitops --help",
		"staus":                      `unknown command "staus"`,
		"status -l a=b=c":            `invalid argument "a=b=c"`,
		"status demo -l a=b":         "--selector cannot be used with a tenant name",
		"records demo -l a=b":        "--selector cannot be used with a tenant name",
		"report --saved x -l a":      "--selector cannot be used with --saved",
		"report --since 7days2":      "such as 90s, 15m, 6h or 7d",
		"snapshot -o x --since 400d": "invalid --since 9600h0m0s",
		"snapshot -o json":           "--output names a file here",
		"kubeconfig":                 "expected TENANT, got 0 arguments",
		"connect demo kubectl":       "usage: metapilot connect TENANT [flags] [-- COMMAND...]",
		"override demo":              "expected TENANT and COMPONENT, got 1 argument;",
		"records --since -1h":        "invalid --since -1h",
		"records demo -A":            "--all-namespaces cannot be used with a tenant name",
		"gitops report -o pdf":       "must be one of html, json, markdown, table, wide",
		"explain demo -o short":      "must be one of json, table, wide, yaml",
	} {
		_, _, err := metapilot(t, append(strings.Fields(args), "--kubeconfig", "missing")...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("metapilot %s: got %v, want %q", args, err, want)
		}
	}
}
