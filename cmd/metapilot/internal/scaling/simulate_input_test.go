package scaling

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func BenchmarkReadChange(b *testing.B) {
	const policy = `{"apiVersion": "metapilot.io/v1alpha1", "kind": "ScalingPolicy",
 "metadata": {"name": "p%d", "namespace": "metapilot-system"}, "spec": {"mode": {"down": "Auto"}}}
---
`
	for _, count := range []int{1000, 10000} {
		var text strings.Builder
		for i := range count {
			fmt.Fprintf(&text, policy, i)
		}
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			for b.Loop() {
				_, err := (&simulateOptions{policies: []string{"-"}}).readChange(strings.NewReader(text.String()), io.Discard, "")
				must(b, err)
			}
		})
	}
}
