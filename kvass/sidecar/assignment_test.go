package sidecar

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/metapilot/metapilot/kvass/wire"
)

// TestOrders gives one shard the orders of testdata/orders.txt, one after the other.
func TestOrders(t *testing.T) {
	h, now := &assignment{}, time.Unix(0, 0).UTC()
	datadriven.RunTest(t, "testdata/orders.txt", func(t *testing.T, d *datadriven.TestData) string {
		now = now.Add(time.Minute)
		o := &wire.Order{}
		for name, field := range map[string]*int64{"epoch": &o.Epoch, "generation": &o.Generation, "base": &o.Base, "base-epoch": &o.BaseEpoch} {
			d.MaybeScanArgs(t, name, field)
		}
		d.MaybeScanArgs(t, "leader", &o.Leader)
		for line := range strings.FieldsSeq(d.Input) {
			number := line[1]
			key := wire.Key(number)
			if line[0] == '-' {
				o.Remove = append(o.Remove, key)
				continue
			}
			o.Add = append(o.Add, wire.Target{Key: key, Job: "job", Labels: map[string]string{"__address__": strings.Trim(line[1:], "?")}})
		}
		next, problem := h.apply(o, now)
		if problem != nil {
			return fmt.Sprintf("%s: %s\n", problem.Reason, problem.Message)
		}
		h = next
		var out strings.Builder
		fmt.Fprintf(&out, "epoch %d generation %d:", h.Epoch, h.Generation)
		for _, key := range h.sortedKeys() {
			fmt.Fprintf(&out, " %s since %s", h.Targets[key].Labels["__address__"], h.Targets[key].Since.Format("15:04"))
		}
		return out.String() + "\n"
	})
}
