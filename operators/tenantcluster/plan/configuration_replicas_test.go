package plan

import (
	"maps"
	"testing"
)

func TestHeldComponentIsStillScaled(t *testing.T) {
	badFlag, scaled := withArgs(APIServer, "event-tll=1h"), map[string]int32{APIServer: 3}
	for name, test := range map[string]struct {
		spec string
		want map[string]int32
	}{
		"bad flag":          {badFlag, scaled},
		"missing file":      {"audit: {policy: {secret: {name: gone, key: k}}}", scaled},
		"invalid placement": {"placement: {nodeSelector: {a b: c}}", scaled},
		"applied anyway":    {"", nil},
		"hibernating":       {badFlag + "hibernate: true", nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := configuredWorld(t, "{}")
			w.provideFile("")
			w.configure(t, "replicas: 3\n"+test.spec)
			if got := Decide(w.o, w.c).Configuration.Scale; !maps.Equal(got, test.want) {
				t.Errorf("scaled %v, want %v", got, test.want)
			}
		})
	}
}

func TestComponentWithoutCredentialsIsNotScaledDown(t *testing.T) {
	w := configuredWorld(t, "replicas: 3")
	w.configure(t, "replicas: 1")
	delete(w.o.Credentials, CA)
	if got := Decide(w.o, w.c).Configuration.Scale; len(got) > 0 {
		t.Errorf("scaled %v", got)
	}
}
