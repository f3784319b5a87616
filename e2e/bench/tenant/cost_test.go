package main

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
)

func TestCostIsChargedToItsContender(t *testing.T) {
	using := func(millicores float64) []sample {
		samples := make([]sample, 2)
		samples[0].CPU.UsageCoreNanoSeconds, samples[0].Memory.WorkingSetBytes = 5e9, 10*mib
		samples[1].CPU.UsageCoreNanoSeconds, samples[1].Memory.WorkingSetBytes = 5e9+millicores*1e8, 30*mib
		samples[1].CPU.Time = samples[0].CPU.Time.Add(100 * time.Second)
		return samples
	}
	c := shard("a", network.NodeNumber(1))
	operator := container{install.Namespace, "master-operator-shard-at-a-1", "master-operator"}
	empty := usage{kubeletOf(c.node): using(20), operator: using(2)}
	idle := usage{
		kubeletOf(c.node): using(25), operator: using(3), kubeletOf(network.NodeNumber(2)): using(100),
		{"tc-at-b-1", "etcd-0", "etcd"}: using(100), {install.Namespace, "master-operator-1", "master-operator"}: using(100),
	}
	if _, err := costOf(c, empty, idle); err == nil {
		t.Error("a tenant without samples has a cost")
	}
	for _, name := range components {
		idle[container{"tc-at-a-1", name + "-0", name}] = using(10)
	}
	if got, err := costOf(c, empty, idle); err != nil || got.pods.millicores != 40 || got.pods.mib != 80 || got.millicores() != 46 {
		t.Errorf("got %+v, %v", got, err)
	}
	idle[operator] = using(-1)
	if _, err := costOf(c, empty, idle); err == nil {
		t.Error("a restart was not noticed")
	}
}
