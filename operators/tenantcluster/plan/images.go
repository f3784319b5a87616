package plan

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// DefaultEtcdVersion is what kubeadm 1.36.3 installs.
//
// Deprecated: new tenants get a later patch release, because this one can serve stale reads.
const DefaultEtcdVersion = "v3.6.8"

// testedEtcdVersion is the default for new tenants.
const testedEtcdVersion = etcdnames.Release36

// Images resolves a component's image. An entry in Exact for its name and version overrides the repository.
type Images struct {
	Repository string // such as registry.k8s.io; empty if only exact images may be used
	// Exact maps "<component>@<version>" or "kubernetes@<version>" (all components but etcd) to an image.
	Exact map[string]string

	sharedOnly bool // ignore the entries of single Kubernetes components
}

// imageOf returns the image of a component. The tenant's spec takes precedence over the operator's configuration.
func imageOf(t *v1alpha1.TenantCluster, images Images, p program) (string, error) {
	if image := tenant.ImageOverride(t, p.component); image != "" {
		return image, nil
	}
	if t.Spec.ImageRepository != "" {
		images = Images{Repository: t.Spec.ImageRepository}
	}
	return images.find(p.component, p.version)
}

// find returns the image for a version of a component.
func (i Images) find(program, version string) (string, error) {
	source := "kubernetes"
	if program == Etcd {
		source = Etcd
	}
	if image, ok := i.Exact[program+"@"+version]; ok && !i.sharedOnly {
		return image, nil
	}
	if image, ok := i.Exact[source+"@"+version]; ok {
		return image, nil
	}
	if i.Repository == "" {
		return "", fmt.Errorf("no image is configured for %s %s; start master-operator with --image %s@%s=<image> "+
			"or --image-repository", program, version, source, version)
	}
	if program == Etcd {
		version = strings.TrimPrefix(version, "v") + "-0" // as registry.k8s.io tags it
	}
	return i.Repository + "/" + program + ":" + version, nil
}

// withEtcdVersion fills in spec.etcd.version on a copy of the tenant. A tenant that has an etcd keeps its version, so
// no default ever upgrades or downgrades one.
func withEtcdVersion(o Observed, c Config) Observed {
	if o.Tenant.Spec.Etcd.Version == "" {
		t := *o.Tenant
		t.Spec.Etcd.Version = cmp.Or(o.Etcd.Version, t.Status.Etcd.Version, defaultEtcdVersion(&t, c.Images))
		o.Tenant = &t
	}
	return o
}

// defaultEtcdVersion prefers the newest etcd for which the operator was given an image.
func defaultEtcdVersion(t *v1alpha1.TenantCluster, images Images) string {
	const series = "v3.6."
	newest := -1
	for key := range images.Exact {
		patch, ok := strings.CutPrefix(key, Etcd+"@"+series)
		if n, err := strconv.Atoi(patch); ok && err == nil {
			newest = max(newest, n)
		}
	}
	if newest < 0 || t.Spec.ImageRepository != "" {
		return testedEtcdVersion
	}
	return series + strconv.Itoa(newest)
}

// awaitsAPIServers reports whether a component with a fixed image must not be updated yet: its image may already be
// of the new version, and it must never be newer than an API server.
func awaitsAPIServers(o Observed, component string) bool {
	_, deployed := o.Deployments[component]
	follower := component == ControllerManager || component == Scheduler
	return deployed && follower && tenant.ImageOverride(o.Tenant, component) != "" && followers(o) != o.Tenant.Spec.Version
}

// Etcd returns the image of an etcd version.
func (i Images) Etcd(version string) (string, error) { return i.find(Etcd, version) }
