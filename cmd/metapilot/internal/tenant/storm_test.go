package tenant

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// stormFixture is a tenant that allows a storm, and has been rescued once before. The release suite has a real kill.
type stormFixture struct {
	*storm
	clusterScaler *v1alpha1.ClusterScaler
	nodes         string
	onFirstList   func()
	writes, lists atomic.Int32
	output        strings.Builder
}

func newStormFixture(t *testing.T) *stormFixture {
	t.Helper()
	f := &stormFixture{clusterScaler: &v1alpha1.ClusterScaler{Namespace: "fleet", Name: "demo"}}
	f.clusterScaler.Status.Mode.Up = v1alpha1.ModeAuto
	tunnel := testTunnel(t, map[string]*httptest.Server{"first": httptest.NewTLSServer(f)})
	f.storm = &storm{tunnel: tunnel, out: &f.output, objects: 3, waveDuration: 10 * time.Millisecond}
	f.tenant.Annotations = map[string]string{allowStormAnnotation: "demo"}
	must(t, f.meta.Create(t.Context(), rescueRecord("earlier", v1alpha1.PhaseEffective)))
	return f
}

func (f *stormFixture) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		f.writes.Add(1)
	} else if strings.HasSuffix(r.URL.Path, "/events") && f.lists.Add(1) == 1 && f.onFirstList != nil {
		f.onFirstList()
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"items": [%s]}`, f.nodes)
}

func rescueRecord(name string, phase v1alpha1.RecordPhase) *v1alpha1.ScalingRecord {
	r := &v1alpha1.ScalingRecord{
		Namespace: "fleet", Name: name,
		Spec:   v1alpha1.ScalingRecordSpec{Scaler: "demo", Component: "etcd", Source: model.OOMSource, Reason: name + " kill"},
		Status: v1alpha1.ScalingRecordStatus{Phase: phase},
	}
	if phase == v1alpha1.PhaseEffective {
		r.Status.EffectiveAt = new(metav1.NowMicro())
	}
	return r
}

func TestStormRefusesBeforeAnyLoad(t *testing.T) {
	for want, change := range map[string]func(*stormFixture){
		"would take down":  func(f *stormFixture) { f.tenant.Annotations = nil },
		"allow-storm=demo": func(f *stormFixture) { f.tenant.Annotations[allowStormAnnotation] = "copied" },
		"has nodes":        func(f *stormFixture) { f.nodes = "{}" },
		"no ClusterScaler": func(f *stormFixture) { f.clusterScaler.Name = "other" },
		"no status yet":    func(f *stormFixture) { f.clusterScaler.Status.Mode.Up = "" },
		"mode.up DryRun":   func(f *stormFixture) { f.clusterScaler.Status.Mode.Up = v1alpha1.ModeDryRun },
		"is paused":        func(f *stormFixture) { f.clusterScaler.Spec.Pause = &v1alpha1.Pause{} },
	} {
		f := newStormFixture(t)
		change(f)
		must(t, f.meta.Create(t.Context(), f.clusterScaler))
		err := f.run(t.Context())
		if requests := f.writes.Load() + f.lists.Load(); err == nil || !strings.Contains(err.Error(), want) || requests > 0 {
			t.Errorf("got %v after %d requests, want %q after none", err, requests, want)
		}
	}
}

func TestStormEndsWithTheRescue(t *testing.T) {
	f := newStormFixture(t)
	created := make(chan error, 1)
	f.waveDuration = time.Minute
	f.onFirstList = func() { created <- f.meta.Create(t.Context(), rescueRecord("new", v1alpha1.PhaseEffective)) }
	must(t, f.meta.Create(t.Context(), f.clusterScaler), f.run(t.Context()))
	must(t, <-created)
	if out := f.output.String(); strings.Count(out, "etcd: new kill") != 1 || strings.Contains(out, "earlier") || f.writes.Load() != 3 {
		t.Errorf("after %d writes, the output is:\n%s", f.writes.Load(), out)
	}

	must(t, f.meta.Create(t.Context(), rescueRecord("second", v1alpha1.PhaseApplied)))
	if recovered, err := f.recovered(t.Context()); recovered || err != nil {
		t.Errorf("recovered is %t (%v) while a rescue has not reached its container", recovered, err)
	}
}

func TestStormIsBoundedWithoutARescue(t *testing.T) {
	f := newStormFixture(t)
	must(t, f.meta.Create(t.Context(), f.clusterScaler))
	err := f.run(t.Context())
	if err == nil || !strings.Contains(err.Error(), "no lack of memory") || !strings.HasSuffix(f.output.String(), "32 clients.\n") {
		t.Errorf("got %v and:\n%s", err, f.output.String())
	}
}
