package etcdrestore

import (
	"strconv"
	"strings"

	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// observeLimits reads what the members can start with.
func (s *state) observeLimits() {
	s.Workload.VolumeBytes = s.target.Storage.Size.Value()
	if s.workload == nil {
		return
	}
	template := s.workload.Spec.Template
	s.Workload.EtcdVersion = template.Annotations[tenantplan.VersionAnnotation]
	for _, container := range template.Spec.Containers {
		for _, arg := range container.Args {
			if quota, found := strings.CutPrefix(arg, "--quota-backend-bytes="); found {
				s.Workload.QuotaBytes, _ = strconv.ParseInt(quota, 10, 64) // etcd rejects an invalid one.
			}
		}
	}
}
