package tenantworkers

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}

func testUntrusted(t *testing.T, f *fixture) {
	const count = 10
	for i := range count {
		data := make([]byte, 700<<10)
		_, _ = rand.Read(data) // It never fails.
		must(t, f.Create(t.Context(), &corev1.ConfigMap{
			Namespace: "default", Name: fmt.Sprint("large-", i), Labels: map[string]string{plan.AddonLabel: "reports"},
			BinaryData: map[string][]byte{"data": data},
		}))
	}
	var read atomic.Int64
	dial := f.r.Dialer
	defer func() { f.r.Dialer = dial }()
	f.r.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		return countingConn{conn, &read}, err
	}
	if f.reconcile(t, repairPeriod); read.Load() == 0 || read.Load() > 700<<10 {
		t.Errorf("a sync has read %d bytes", read.Load())
	}
	f.await(t, plan.Bootstrap, v1alpha1.AddonReady)
	f.wantExists(t, "default", "large-0", &corev1.ConfigMap{}, true)

	before := f.tenant(t).Spec.Workers
	f.create(t, `{apiVersion: v1, kind: Secret, metadata: {namespace: fleet, name: neighbour-kubeconfig, labels: {metapilot.io/tenant: neighbour}},
  stringData: {value: "{apiVersion: v1, kind: ConfigMap, metadata: {name: copied}}"}}`)
	workers := before.DeepCopy()
	workers.Addons = append(workers.Addons, v1alpha1.Addon{Name: "copy", Secret: "neighbour-kubeconfig"})
	f.setWorkers(t, workers)
	if message := f.await(t, "copy", v1alpha1.AddonFailed); !strings.Contains(message, "use a Secret of your own") {
		t.Errorf("the add-on has the message %q", message)
	}
	f.create(t, `{apiVersion: v1, kind: Secret, metadata: {namespace: fleet, name: backup-s3}, stringData: {value: a}}`)
	strict := &Reconciler{Direct: f.Client, RequireSecretLabel: true}
	source := strict.readSource(t.Context(), "fleet", v1alpha1.Addon{Secret: "backup-s3"})
	if !strings.Contains(source.Error, "lacks the label") {
		t.Errorf("a Secret that has not opted in gives %+v", source)
	}
	f.wantExists(t, "default", "copied", &corev1.ConfigMap{}, false)
	f.setWorkers(t, before)
}
