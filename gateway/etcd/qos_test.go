package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const slowClass = `classes: [{name: slow, qps: 1, maxWait: 0s}]`

func TestRules(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{Flags: []string{"--quota-backend-bytes=4000000"}}))
	for i := range 12 {
		f.done(f.Put(f.ctx(), fmt.Sprintf("/many/%02d", i), ""))
	}
	f.done(f.Put(f.ctx(), "/large", strings.Repeat("v", 1<<20)))
	etcdtest.Eventually(t, func(context.Context) error {
		if status, err := f.Status(f.ctx(), f.url()); err != nil || status.DbSizeInUse < 1<<20 {
			return errors.Join(err, errors.New("the value has not been committed"))
		}
		return nil
	})
	f.awaitPage("/metrics", `quota_used_ratio{backend="default"} 0.2`)
	f.push(slowClass + `
rules:
- {name: puts, class: slow, prefixes: [/put/], operations: [Put]}
- {name: inner, class: slow, priority: 1, prefixes: [/put/inner/]}
- {name: scans, class: slow, prefixes: [/many/], keysScannedAbove: 10}
- {name: large, class: slow, prefixes: [/large, /small], responseSizeAbove: 512Ki}
- {name: fuller, class: slow, prefixes: [/fuller], quotaUsedAbovePercent: 20}
- {name: full, class: slow, prefixes: [/full/], quotaUsedAbovePercent: 90}
- {name: exempt, class: slow, prefixes: [compact_rev_key, /registry/health, health, /app/]}`)
	nested := func(op clientv3.Op) clientv3.Op {
		return clientv3.OpTxn(nil, nil, []clientv3.Op{clientv3.OpTxn(nil, []clientv3.Op{op}, nil)})
	}
	for name, c := range map[string]struct {
		op   clientv3.Op
		want string
	}{
		"put":             {clientv3.OpPut("/put/a", ""), "puts"},
		"nested put":      {nested(clientv3.OpPut("/put/a", "")), "puts"},
		"other operation": {clientv3.OpGet("/put/a"), ""},
		"other key":       {clientv3.OpPut("/put", ""), ""},
		"priority":        {clientv3.OpPut("/put/inner/a", ""), "inner"},
		"wider range":     {clientv3.OpGet("/p", clientv3.WithPrefix()), "inner"},
		"scan":            {clientv3.OpGet("/many/", clientv3.WithPrefix(), clientv3.WithLimit(1)), "scans"},
		"scan in a txn":   {clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpGet("/many/", clientv3.WithPrefix())}, nil), "scans"},
		"short scan":      {clientv3.OpGet("/many/1", clientv3.WithPrefix()), ""},
		"large":           {clientv3.OpGet("/large"), "large"},
		"small":           {clientv3.OpGet("/small"), ""},
		"over the quota":  {clientv3.OpPut("/fuller", ""), "fuller"},
		"under the quota": {clientv3.OpPut("/full/a", ""), ""},
		"compaction key":  {nested(clientv3.OpPut("compact_rev_key", "1")), ""},
		"a key like it":   {clientv3.OpGet("/app/health"), "exempt"},
		"health":          {clientv3.OpGet("/registry/health"), ""},
	} {
		_ = f.op(c.op)() // It shows the cost, and may already be rejected.
		if got := limitedBy(t, f.op(c.op)); got != c.want {
			t.Errorf("%s: limited by %q, want %q", name, got, c.want)
		}
	}
}

func TestObserveOnly(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.push(`{observeOnly: true, rules: [{name: all, class: slow}], ` + slowClass + `}`)
	if rule := limitedBy(t, f.op(clientv3.OpGet("/a"))); rule != "" {
		t.Errorf("rule %s was enforced", rule)
	}
	f.awaitPage("/metrics", `qos_requests_total{class="slow",result="would_reject",rule="all"} 1`)
}

func TestBrokenFileKeepsTheLastGoodRules(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.writeFile("rules: [{name: all, class: slow}]\n" + slowClass)
	f.awaitPage("/metrics", `rule="all"`)
	f.writeFile("rules: [{name: all, class: typo}]\n" + slowClass)
	f.awaitPage("/status", `rule \"all\": class \"typo\" does not exist`)
	f.stop()
	f.start()
	f.awaitPage("/metrics", "metapilot_etcd_gateway_config_valid 0")
	f.done(f.Get(f.ctx(), "health"))
	if rule := limitedBy(t, f.op(clientv3.OpGet("/a"))); rule != "all" {
		t.Errorf("limited by %q", rule)
	}
	o := f.Options
	if o.StateDir = ""; !strings.Contains(fmt.Sprint(Run(f.ctx(), o)), "typo") {
		t.Error("a gateway without earlier rules started with a broken file")
	}
}
