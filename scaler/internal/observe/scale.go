package observe

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// scaleExpiry is how long a cluster's scale stays valid without a new measurement. Clusters grow slowly.
const scaleExpiry = 24 * time.Hour

// clusterScale returns the measured scale of a tenant's cluster, or else the stored one. Small changes are ignored, so
// that decisions and the status do not move with every pod.
func clusterScale(stored *v1alpha1.ClusterScale, all []Observation, now time.Time) model.Scale {
	scale, measured := measureScale(all)
	previous := convert.ScaleFromAPI(stored)
	if scale.Requests < 0 {
		scale.Requests = previous.Requests
	}
	switch {
	case measured && (stored == nil || differsSignificantly(&scale, &previous) || now.Sub(previous.At) > scaleExpiry/2):
		scale.At = now
		return scale
	case stored == nil:
		return model.Scale{Unknown: "no object counts have been scraped from the API servers yet"}
	case now.Sub(previous.At) > scaleExpiry:
		return model.Scale{Unknown: "no object counts have been scraped from the API servers for 24h"}
	}
	return previous
}

// measureScale combines the metrics of API servers and etcd members. Counts are maximized and request rates summed,
// because each replica sees all objects but only some requests. Requests is negative unless all rates are known.
func measureScale(all []Observation) (scale model.Scale, measured bool) {
	ratesKnown := true
	for i := range all {
		var stored int64
		for j := range all[i].Observed.Pods {
			reading := &all[i].Observed.Pods[j].Reading
			if reading.Etcd != nil {
				stored = max(stored, reading.Etcd.Used)
			}
			server := reading.APIServer
			if server == nil || len(server.Objects) == 0 {
				continue
			}
			measured, ratesKnown = true, ratesKnown && reading.Unknown == ""
			scale.Requests += int64(server.Requests - server.Rejected) // a rejected flood does not make a large cluster
			scale.Nodes = max(scale.Nodes, server.Objects["nodes"])
			scale.Pods = max(scale.Pods, server.Objects["pods"])
			scale.Objects = max(scale.Objects, sum(server.Objects))
		}
		scale.Bytes += stored // Each dedicated etcd has a part of the data.
	}
	if !ratesKnown {
		scale.Requests = -1
	}
	return scale, measured
}

func sum(counts map[string]int64) (total int64) {
	for _, n := range counts {
		total += n
	}
	return total
}

// differsSignificantly reports whether any dimension differs by more than a fifth and by more than its noise level.
func differsSignificantly(a, b *model.Scale) bool {
	differs := func(x, y, noise int64) bool {
		gap := max(x, y) - min(x, y)
		return gap > noise && gap*5 > max(x, y)
	}
	return differs(a.Nodes, b.Nodes, 2) || differs(a.Pods, b.Pods, 20) || differs(a.Objects, b.Objects, 500) ||
		differs(a.Bytes, b.Bytes, 16<<20) || differs(a.Requests, b.Requests, 20)
}
