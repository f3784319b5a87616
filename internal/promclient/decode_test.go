package promclient

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
)

// A sample is decoded exactly or rejected.
func FuzzPoint(f *testing.F) {
	for _, seed := range []string{`[1,"2"]`, `[1.5,"NaN"]`, `[1,null]`, `[1]`, `[]`, `[1,"2",3]`, `["1","2"]`, `[NaN,"2"]`, `[1e300,"2"]`, `{}`, `null`, `[1,"+Inf"]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var p Point
		var plain []any
		if json.Unmarshal([]byte(text), &p) != nil {
			return
		}
		if err := json.Unmarshal([]byte(text), &plain); err != nil || len(plain) != 2 {
			t.Fatalf("%q was decoded as %v", text, p)
		}
		said, isText := plain[1].(string)
		if !isText || (said == "" || math.IsNaN(p.Value) != strings.EqualFold(strings.TrimLeft(said, "+-"), "nan")) {
			t.Errorf("%q was decoded as %v", text, p)
		}
	})
}
