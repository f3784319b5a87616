package main

import (
	"slices"
	"testing"
)

func TestPickSpreadsDisjointGroups(t *testing.T) {
	for _, tc := range []struct {
		tenants, group, limit int
		want                  []int
	}{
		{3, pressureGroup, 100, []int{2}},
		{10, outageGroup, 10, []int{0, 3, 6, 9}},
		{10, oomGroup, 10, []int{1, 4, 7}},
		{2000, oomGroup, 2, []int{1, 1000}},
	} {
		if got := pickTenants(tc.tenants, tc.group, tc.limit); !slices.Equal(got, tc.want) {
			t.Errorf("pick(%d, %d, %d) = %v, want %v", tc.tenants, tc.group, tc.limit, got, tc.want)
		}
	}
}

func TestTenantIndex(t *testing.T) {
	if i, found := tenantIndex("etcd-0.etcd.tc-" + tenantName(maxTenants-1) + "-0d44fc60.svc."); !found || i != maxTenants-1 {
		t.Errorf("got %d, %t", i, found)
	}
	if _, found := tenantIndex("example.org."); found {
		t.Error("a foreign name belongs to a tenant")
	}
}

func TestScalingRows(t *testing.T) {
	at := func(tenants int, rssMiB, millicores float64) result {
		return result{tenants: tenants, idle: idleResult{programs: map[string]footprint{operatorName: {rss: rssMiB * mib, millicores: millicores}}}}
	}
	got := scalingRows(at(100, 50, 20), at(300, 75, 40))
	if kib, ratio := *got[0].Ours, *got[1].Ours; kib != 128 || ratio != 5.5 {
		t.Errorf("got %g KiB per tenant and a CPU ratio of %g, want 128 and 5.5", kib, ratio)
	}
	if got := scalingRows(at(100, 50, 20), at(100, 50, 20)); got[0].Ours != nil {
		t.Errorf("one size gives a slope of %g", *got[0].Ours)
	}
}
