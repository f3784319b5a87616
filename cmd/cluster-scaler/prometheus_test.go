package main

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/scaler/source"
)

func TestPrometheusSourcesKeepTheContract(t *testing.T) {
	for _, name := range []string{"kubelets", "programs"} {
		t.Run(name, func(t *testing.T) {
			for _, check := range []func(*testing.T, source.Source){
				neverWaits, changesNothing, saysTheSame, unknownIsNotZero, endsWithItsContext,
			} {
				s := sourcesOf(t, "--prometheus-url=http://127.0.0.1:1", "--prometheus-period=1m")[name]
				if _, ok := s.(source.Alarm); !ok {
					t.Fatalf("got %T", s)
				}
				check(t, s)
			}
		})
	}
}

func TestInvalidPrometheusFlags(t *testing.T) {
	for _, flag := range []string{
		"--prometheus-period=0", "--prometheus-batch-size=0", `--prometheus-matchers=a="b"} or up{c="d"`,
	} {
		name, _, _ := strings.Cut(flag, "=")
		if _, err := parse([]string{flag}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v", flag, err)
		}
	}
	if got, err := canonicalMatchers("cluster='one', # comment\nzone=~`a.b`"); got != `cluster="one",zone=~"a.b"` {
		t.Errorf("got %s, %v", got, err)
	}
}
