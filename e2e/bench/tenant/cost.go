package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench"
)

var components = []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"}

// cost is what one idle tenant uses.
type cost struct {
	pods       mean
	components map[string]mean
	// kubelet and controllers are their additional millicores, compared with running no tenant.
	kubelet, controllers float64
}

func (c cost) millicores() float64 { return c.pods.millicores + c.kubelet + c.controllers }

// costOf returns the cost of a contender's tenant, from the usage without tenants (empty) and with an idle one.
func costOf(c contender, empty, idle usage) (_ cost, err error) {
	sum := func(u usage, selected func(container) bool) mean {
		total, sumErr := u.sum(selected)
		err = cmp.Or(err, sumErr)
		return total
	}
	isKubelet := func(k container) bool { return k == kubeletOf(c.node) }
	result := cost{
		pods: sum(idle, c.isTenant), components: map[string]mean{},
		kubelet:     sum(idle, isKubelet).millicores - sum(empty, isKubelet).millicores,
		controllers: sum(idle, c.isController).millicores - sum(empty, c.isController).millicores,
	}
	for _, name := range components {
		result.components[name] = sum(idle, func(k container) bool { return c.isTenant(k) && k.name == name })
	}
	return result, err
}

// measureCosts measures the checkout's tenant and another in the same window.
func (b *benchmark) measureCosts(ctx context.Context, other contender) (ours, theirs cost, _ error) {
	fmt.Printf("measuring an idle tenant beside that of %s for %s\n", other.name, b.settle+b.window)
	idle, err := b.measureUsage(ctx, b.settle, b.window)
	if err != nil {
		return ours, theirs, err
	}
	ours, err = costOf(b.current, b.empty, idle)
	theirs, otherErr := costOf(other, b.empty, idle)
	return ours, theirs, errors.Join(err, otherErr)
}

func costRows(prefix string, ours cost, rival string, theirs cost) []bench.Row {
	const added = "increase over running no tenant"
	row := func(metric, unit string, ours, theirs float64, how string) bench.Row {
		return bench.Plain(prefix+strings.ReplaceAll(metric, "-", "_"), unit, ours, how).Beside(rival, theirs)
	}
	rows := []bench.Row{
		bench.Plain(prefix+"total_cpu_ratio", "x", ours.millicores()/theirs.millicores(), "pods, kubelet and controllers"),
		bench.Less(prefix+"tenant_millicores", "m", ours.pods.millicores, rival, theirs.pods.millicores, "all pods"),
		row("kubelet_millicores", "m", ours.kubelet, theirs.kubelet, added),
		row("controllers_millicores", "m", ours.controllers, theirs.controllers, added),
		row("tenant_mib", "MiB", ours.pods.mib, theirs.pods.mib, "working set of all pods"),
	}
	for _, name := range components {
		a, b := ours.components[name], theirs.components[name]
		rows = append(rows, row(name+"_millicores", "m", a.millicores, b.millicores, "all replicas"),
			row(name+"_mib", "MiB", a.mib, b.mib, "working set of all replicas"))
	}
	return rows
}
