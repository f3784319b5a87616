package gitops

import (
	"bytes"
	"math"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

const sampleSnapshotFile = snapshotsFolder + "/sample.snapshot"

// sampleTenants are the tenants of the example repository. load is the daily peak usage as a fraction of the size.
var sampleTenants = []struct {
	id       string
	replicas int32
	load     float64
}{
	{"eu-1-analytics/lake", 3, 0.6}, {"eu-1-general/first", 1, 0.1}, {"eu-1-general/second", 2, 0.25}, {"us-1-general/try", 1, 0.15},
}

// sampleSnapshot generates a week of usage that follows the time of day. Its header marks it as a sample.
func sampleSnapshot(now time.Time) ([]byte, error) {
	end := now.UTC().Truncate(24 * time.Hour)
	h := snapshot.Header{From: end.AddDate(0, 0, -7), To: end, StepSeconds: 300, AdviceSeconds: 1800, Usage: forecast.SampleUsage}
	var out bytes.Buffer
	w, err := snapshot.NewWriter(&out, h)
	if err != nil {
		return nil, err
	}
	for _, tenant := range sampleTenants {
		namespace, name, _ := strings.Cut(tenant.id, "/")
		s := &snapshot.Scaler{Namespace: namespace, Name: name, Tenant: name}
		for _, component := range scaler.Components {
			s.Components = append(s.Components, sampleComponent(&h, component, tenant.replicas, tenant.load))
		}
		if err := w.Scaler(s); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return out.Bytes(), err
}

func sampleComponent(h *snapshot.Header, name string, replicas int32, load float64) snapshot.Component {
	isEtcd, isAPIServer := name == "etcd", name == "kube-apiserver"
	c := snapshot.Component{Name: name, Quorum: isEtcd, GoMemLimit: isAPIServer, Replicas: replicas}
	millicores, mebibytes := int64(500), int64(1024)
	if isEtcd || isAPIServer {
		millicores, mebibytes = 1000, 4096
	}
	if isEtcd && replicas%2 == 0 {
		c.Replicas--
	}
	c.Size.Requests.CPU = resource.NewMilliQuantity(millicores, resource.DecimalSI)
	c.Size.Requests.Memory = resource.NewQuantity(mebibytes<<20*3/4, resource.BinarySI)
	c.Size.Limits.Memory = resource.NewQuantity(mebibytes<<20, resource.BinarySI)
	c.Began, c.Initial = c.Size, c.Size // The size at the start of the period, and the initial size.
	for i := range h.Steps() {
		daytime := math.Abs(math.Sin(math.Pi * float64(i*h.StepSeconds) / (24 * 60 * 60))) // 0 at midnight, 1 at noon.
		c.CPU = append(c.CPU, int32(load*float64(millicores)*(0.4+0.6*daytime)))
		c.Memory = append(c.Memory, int32(load*float64(mebibytes)*(0.85+0.15*daytime)))
	}
	c.Advice = forecast.Recommender{}.Advise(h, name, &v1alpha1.WorkloadProfileSpec{}, "auto", c.CPU, c.Memory)
	return c
}
