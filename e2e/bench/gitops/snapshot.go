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

// writeUsageSnapshot writes snapshots/<region>.snapshot, the recorded usage that "metapilot gitops report" replays. It
// has a week of seeded random usage, in five-minute steps, for every component of the region's tenants.
func (r *repository) writeUsageSnapshot(region string, tenants []string) error {
	file := filepath.Join(r.folder, "snapshots", region+".snapshot")
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	from := time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)
	header := snapshot.Header{From: from, To: from.Add(7 * 24 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800, Usage: "prometheus"}
	writer, err := snapshot.NewWriter(out, header)
	for _, product := range products {
		for i, tenant := range tenants {
			if err != nil {
				break
			}
			random := rand.New(rand.NewPCG(uint64(len(r.cells)), uint64(i)))
			tenantScaler := &snapshot.Scaler{Namespace: region + "-" + product.name, Name: tenant, Tenant: tenant}
			for _, name := range scaler.Components {
				tenantScaler.Components = append(tenantScaler.Components, randomComponent(&header, name, random))
			}
			err = writer.Scaler(tenantScaler)
		}
	}
	if err == nil {
		err = writer.Close()
	}
	return errors.Join(err, out.Close())
}

// randomComponent returns a component with a random size, and usage that follows a daily cycle with a little noise.
func randomComponent(header *snapshot.Header, name string, random *rand.Rand) snapshot.Component {
	var size v1alpha1.Size
	limitMiB := 256 + random.Int64N(4096)
	size.Requests.CPU = resource.NewMilliQuantity(100+random.Int64N(1900), resource.DecimalSI)
	size.Requests.Memory = resource.NewQuantity(limitMiB/2<<20, resource.BinarySI)
	size.Limits.Memory = resource.NewQuantity(limitMiB<<20, resource.BinarySI)
	c := snapshot.Component{Name: name, Quorum: name == "etcd", GoMemLimit: name == "kube-apiserver", Replicas: 1 + 2*random.Int32N(2), Size: size, Began: size}
	baseCPU, baseMemory := 10+random.Int32N(1000), 100+random.Int32N(2000)
	for i := range header.Steps() {
		if random.IntN(2000) == 0 { // About once a week, memory grows by half.
			baseMemory += baseMemory / 2
		}
		daily := int32(i%288 - 144) // steps from noon; a day has 288
		daily = daily * daily / 200 // a parabola from 0 at noon to 103 at midnight
		c.CPU = append(c.CPU, baseCPU*(100+daily)/200+random.Int32N(10))
		c.Memory = append(c.Memory, baseMemory*(500+daily)/600+random.Int32N(5))
	}
	stepsPerAdvice := header.AdviceSeconds / header.StepSeconds
	c.Advice = snapshot.Advice{
		Algorithm: "peak", CPU: peakAdvice(c.CPU, stepsPerAdvice), Memory: peakAdvice(c.Memory, stepsPerAdvice),
	}
	return c
}

// peakAdvice imitates a recommender that advises 120% of the highest usage so far, every stepsPerAdvice steps.
func peakAdvice(used []int32, stepsPerAdvice int) (series snapshot.AdviceSeries) {
	highest := int32(0)
	for i, amount := range used {
		highest = max(highest, amount)
		if (i+1)%stepsPerAdvice == 0 {
			series.Target, series.Upper = append(series.Target, highest*6/5), append(series.Upper, highest*6/5)
			series.Peak = append(series.Peak, highest)
		}
	}
	return series
}
