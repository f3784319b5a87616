package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Names of the images that run on workers, besides TunnelAgent.
const (
	CoreDNS = "coredns"
)

// addonImages are the paths and default versions in registry.k8s.io. CoreDNS is what kubeadm 1.36.3 installs.
var addonImages = map[string]struct{ path, version string }{
	CoreDNS:      {"coredns/coredns", "v1.14.2"},
	TunnelServer: {"kas-network-proxy/proxy-server", "v0.36.0"},
	TunnelAgent:  {"kas-network-proxy/proxy-agent", "v0.36.0"},
}

// AddonImage returns the image of CoreDNS, KubeProxy, TunnelServer or TunnelAgent. kube-proxy has the version that all
// API servers run. For the others, the newest version that the operator has an exact image of replaces the default.
func AddonImage(t *v1alpha1.TenantCluster, images Images, name string, override v1alpha1.ImageReference) (string, error) {
	if override != "" {
		return string(override), nil
	}
	if t.Spec.ImageRepository != "" {
		images = Images{Repository: t.Spec.ImageRepository}
	}
	if name == KubeProxy {
		return images.find(name, t.Status.Version)
	}
	exact := slices.DeleteFunc(tenant.SortedKeys(images.Exact), func(key string) bool { return !strings.HasPrefix(key, name+"@") })
	if len(exact) > 0 {
		return images.Exact[slices.MaxFunc(exact, compareImageVersions)], nil
	}
	upstream := addonImages[name]
	if images.Repository == "" {
		return "", fmt.Errorf("no image is configured for %s; start master-operator with --image %s@%s=<image> "+
			"or --image-repository", name, name, upstream.version)
	}
	return images.Repository + "/" + upstream.path + ":" + upstream.version, nil
}

// compareImageVersions orders keys of Images.Exact by their dotted numbers.
func compareImageVersions(a, b string) int {
	return slices.CompareFunc(strings.Split(a, "."), strings.Split(b, "."), func(x, y string) int {
		return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
	})
}
