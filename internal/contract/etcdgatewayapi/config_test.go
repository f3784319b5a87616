package etcdgatewayapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

const class = "classes: [{name: c, qps: 1}]\n"

var invalid = map[string]string{
	"# nothing\n":                  "empty",
	class + "---\nrules: []":       "several YAML documents",
	"rule: []":                     `unknown field "rule"`,
	"presets: [Pods]":              `preset "Pods" is unknown`,
	"quota: 0":                     "quota must be",
	`quota: "1e999999999"`:         "exponent",
	"classes: [{name: c}]":         `class "c": set qps`,
	"classes: [{name: C, qps: 1}]": "lower-case",
	"classes: [{name: c, qps: 1, maxWait: 1m}]":                                     "maxWait",
	"classes: [{name: c, qps: 1}, {name: c, qps: 2}]":                               "used twice",
	"rules: [{name: r, class: c}]":                                                  `class "c" does not exist`,
	class + "rules: [{name: r, class: c, operations: [Compact]}]":                   `operation "Compact" is unknown`,
	class + "rules: [{name: r, class: c, prefixes: [a], operations: [LeaseGrant]}]": "has no key",
	class + "rules: [{name: r, class: c, quotaUsedAbovePercent: 100}]":              "from 1 to 99",
	class + "rules: [" + strings.Repeat("{name: r, class: c},", 65) + "]":           "at most 32 classes and 64 rules",
	"endpoints: [etcd:2379]":                                                        "must have the form",
	"routing: {routes: [{prefix: a, backend: b}]}":                                  "unknown backend",
	"routing: {fences: [{id: f, prefix: a}]}":                                       "needs a deadline",
}

func TestRoutingThatCouldMisdirectWritesIsRefused(t *testing.T) {
	const (
		backend = `{name: b, endpoints: ["https://b:2379"]}`
		fence   = `backends: [` + backend + `], fences: [{id: f, prefix: a, deadline: "2030-01-01T00:00:00Z", `
	)
	for routing, want := range map[string]string{
		`backends: [{name: default, endpoints: ["https://b:2379"]}]`: "used twice",
		"backends: [{name: b}]": "has no endpoints",
		"routes: [{prefix: a, backend: default}, {prefix: a, backend: b}]":        "has two routes",
		fence + "committed: true, switch: true}]":                                 "switch needs a route",
		fence + "route: {prefix: a, backend: b}}]":                                "needs a committed fence",
		fence + `committed: true, route: {prefix: "", backend: b}}]`:              "with the same prefix",
		fence + "committed: true, route: {prefix: a, backend: c}}]":               "unknown backend",
		fence + "committed: true, switch: true, route: {prefix: a, backend: b}}]": "<nil>",
	} {
		if _, err := Parse([]byte("routing: {" + routing + "}")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", routing, err, want)
		}
	}
}

func TestParseNamesTheError(t *testing.T) {
	for text, want := range invalid {
		if _, err := Parse([]byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.80q: got %v, want %q", text, err, want)
		}
	}
	if _, err := Parse(make([]byte, MaxConfigBytes+1)); !strings.Contains(fmt.Sprint(err), "larger than") {
		t.Errorf("a large file: %v", err)
	}
}

// What is accepted has to survive being pushed and saved.
func FuzzParse(f *testing.F) {
	f.Add("presets: [Events]\n" + class + "rules: [{name: r, class: events-read, prefixes: [/a], responseSizeAbove: 1Mi}]")
	f.Add(`routing: {routes: [{prefix: "", backend: default}], fences: [{id: f, deadline: "2030-01-01T00:00:00Z"}]}`)
	for text := range invalid {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := Parse([]byte(text))
		if err != nil {
			return
		}
		encoded, err := json.Marshal(c)
		if err == nil {
			_, err = Parse(encoded)
		}
		if err != nil {
			t.Errorf("%s: %v", encoded, err)
		}
	})
}
