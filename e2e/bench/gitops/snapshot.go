package main

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// snapshot writes a week of usage with a daily cycle and occasional memory growth.
func (r *repository) snapshot(region string, tenants []string) error {
	file := filepath.Join(r.folder, "snapshots", region+".snapshot")
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	from := time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)
	h := snapshot.Header{From: from, To: from.Add(7 * 24 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800, Usage: "prometheus"}
	w, err := snapshot.NewWriter(out, h)
	for _, p := range products {
		for i, tenant := range tenants {
			if err != nil {
				break
			}
			random := rand.New(rand.NewPCG(uint64(len(r.cells)), uint64(i)))
			s := &snapshot.Scaler{Namespace: region + "-" + p.name, Name: tenant, Tenant: tenant}
			for _, name := range scaler.Components {
				s.Components = append(s.Components, randomComponent(&h, name, random))
			}
			err = w.Scaler(s)
		}
	}
	if err == nil {
		err = w.Close()
	}
	return errors.Join(err, out.Close())
}

func randomComponent(h *snapshot.Header, name string, random *rand.Rand) snapshot.Component {
	var size v1alpha1.Size
	limit := 256 + random.Int64N(4096)
	size.Requests.CPU, size.Requests.Memory = resource.NewMilliQuantity(100+random.Int64N(1900), resource.DecimalSI), resource.NewQuantity(limit/2<<20, resource.BinarySI)
	size.Limits.Memory = resource.NewQuantity(limit<<20, resource.BinarySI)
	c := snapshot.Component{Name: name, Quorum: name == "etcd", GoMemLimit: name == "kube-apiserver", Replicas: 1 + 2*random.Int32N(2), Size: size, Began: size}
	cpu, memory := 10+random.Int32N(1000), 100+random.Int32N(2000)
	for i := range h.Steps() {
		if random.IntN(2000) == 0 {
			memory += memory / 2
		}
		wave := int32(i%288 - 144)
		wave = wave * wave / 200 // 0 to 103
		c.CPU, c.Memory = append(c.CPU, cpu*(100+wave)/200+random.Int32N(10)), append(c.Memory, memory*(500+wave)/600+random.Int32N(5))
	}
	every := h.AdviceSeconds / h.StepSeconds
	c.Advice = snapshot.Advice{Algorithm: "peak", CPU: peaks(c.CPU, every), Memory: peaks(c.Memory, every)}
	return c
}

// peaks recommends 120% of the highest usage so far.
func peaks(used []int32, every int) (a snapshot.AdviceSeries) {
	highest := int32(0)
	for i, u := range used {
		highest = max(highest, u)
		if (i+1)%every == 0 {
			a.Target, a.Upper, a.Peak = append(a.Target, highest*6/5), append(a.Upper, highest*6/5), append(a.Peak, highest)
		}
	}
	return a
}
