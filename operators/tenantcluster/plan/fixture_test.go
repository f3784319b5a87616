package plan

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
)

// Values that the packages of ../internal do not export, and on which users rely.
const (
	maxAPIGatewayRules         = 128 << 10
	probeTimeout               = 10
	webhookGrace               = 90 * time.Second
	outageBeforeUpgrade        = 5 * time.Minute
	quotaName                  = "metapilot-template"
	evictableVolumesAnnotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
	etcdNotReadyReason         = "EtcdNotReady"
	kmsPluginMissingReason     = "KMSPluginMissing"
	kmsPluginFailedReason      = "KMSPluginFailed"
)

func template(o Observed, c Config, component string) (corev1.PodTemplateSpec, error) {
	return renderOf(o, c).Template(component)
}

func componentArgs(o Observed, component string) []string {
	return renderOf(o, Config{}).Args(component)
}

func apiServerFlags(o Observed) config.Flags {
	f := config.Flags{}
	for name, values := range config.ParseArgs(componentArgs(o, APIServer)) {
		f[name] = strings.Join(values, " ")
	}
	return f
}

func outdatedTemplates(o Observed, c Config) []string {
	return DecideTenant(o, c).Status.OutdatedTemplates
}

func appliesDeployment(p Plan, name string) bool {
	_, applied := templatesOf(p)[name]
	return applied
}
