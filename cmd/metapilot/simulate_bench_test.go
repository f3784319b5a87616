package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

var monday = time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)

func weekHeader() *snapshot.Header {
	return &snapshot.Header{From: monday, To: monday.Add(7 * 24 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800}
}

// fleetOf writes a snapshot of so many tenants, each of whose components goes up and down with the day, and grows now and then.
func fleetOf(t testing.TB, out io.Writer, h snapshot.Header, tenants int) {
	t.Helper()
	w, err := snapshot.NewWriter(out, h)
	must(t, err)
	for i := range tenants {
		s := &snapshot.Scaler{Namespace: fmt.Sprintf("region-%d", i%40), Name: fmt.Sprintf("tenant-%d", i), Tenant: fmt.Sprintf("tenant-%d", i)}
		for j, name := range scaler.Components {
			s.Components = append(s.Components, lifeOf(&h, name, rand.New(rand.NewPCG(uint64(i), uint64(j)))))
		}
		must(t, w.Scaler(s))
	}
	must(t, w.Close())
}

func lifeOf(h *snapshot.Header, name string, d *rand.Rand) snapshot.Component {
	size := sized(100+d.Int64N(1900), 256+d.Int64N(4096))
	c := snapshot.Component{Name: name, Quorum: name == "etcd", GoMemLimit: name == "kube-apiserver", Replicas: 1 + 2*d.Int32N(2), Size: size, Began: size}
	cpu, memory := 10+d.Int32N(1000), 100+d.Int32N(2000)
	for i := range h.Steps() {
		if d.IntN(2000) == 0 {
			memory += memory / 2
		}
		wave := int32(i%288 - 144)
		wave = wave * wave / 200 // 0 to 103
		c.CPU, c.Memory = append(c.CPU, cpu*(100+wave)/200+d.Int32N(10)), append(c.Memory, memory*(500+wave)/600+d.Int32N(5))
	}
	c.Advice = forecast.Recommender{}.Advise(h, name, &v1alpha1.WorkloadProfileSpec{}, "peak-trend", c.CPU, c.Memory)
	return c
}

func sized(cpu, memory int64) (s v1alpha1.Size) {
	s.Requests.CPU, s.Requests.Memory = resource.NewMilliQuantity(cpu, resource.DecimalSI), resource.NewQuantity(memory/2<<20, resource.BinarySI)
	s.Limits.Memory = resource.NewQuantity(memory<<20, resource.BinarySI)
	return s
}

const tried = `
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: tried, namespace: metapilot-system}
spec:
  components:
  - {name: etcd, scaleDown: {belowPercent: 60, window: 6h}}
  - {name: kube-apiserver, scaleDown: {belowPercent: 60, window: 6h}}
  - {name: kube-controller-manager, scaleDown: {belowPercent: 60, window: 6h}}
  - {name: kube-scheduler, scaleDown: {belowPercent: 60, window: 6h}}
`

// BenchmarkSimulate replays a week of 100 tenants under two policies. FLEET sets the number of tenants.
func BenchmarkSimulate(b *testing.B) {
	tenants := 100
	if n := os.Getenv("FLEET"); n != "" {
		_, err := fmt.Sscan(n, &tenants)
		must(b, err)
	}
	var file bytes.Buffer
	fleetOf(b, &file, *weekHeader(), tenants)
	b.Chdir(b.TempDir())
	must(b, os.WriteFile("new.yaml", []byte(tried), 0o600))
	must(b, os.WriteFile("fleet.snapshot", file.Bytes(), 0o600))
	b.Logf("%d KiB", file.Len()>>10)
	for b.Loop() {
		out, _, err := metapilot(b, "simulate", "-f", "new.yaml", "--from", "fleet.snapshot", "-o", "json")
		must(b, err)
		var d report.Difference
		must(b, json.Unmarshal([]byte(out), &d))
		if d.Scalers != tenants || d.Differing == 0 {
			b.Fatalf("%+v", d)
		}
	}
}
