package plan

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// revision identifies how a release of Metapilot renders pod templates. Upgrading Metapilot must restart no healthy
// tenant, so a change of the rendered template needs a new revision, and older revisions must render the same bytes
// for good (testdata/released).
type revision int

const (
	// revisionInitial is that of the first release.
	revisionInitial revision = iota + 1
	// revisionPlatforms adds NET_BIND_SERVICE for kube-apiserver, longer probe timeouts, termination messages from
	// logs, and the operator's per-component images, pull secrets and user ID switch.
	revisionPlatforms
	// revisionEtcdFleet spreads etcd over zones, and has no member list in etcd's template.
	revisionEtcdFleet
	// revisionWorkers allows privileged pods, and leaves the endpoint of an exposed tenant to the operator. It
	// merges list flags, escapes variables in users' flags, and keeps etcd members apart on nodes without a zone.
	revisionWorkers
	// revisionIntegrity mounts the cluster CA and the service account key from Secrets that are named after their
	// content also without a rotation. etcd compares its members at each compaction, and is alive while it defragments.
	revisionIntegrity
	// revisionEviction lets cluster-autoscaler evict stateless pods, and derives an API server's grace period from its flags.
	revisionEviction
	// revisionIdle has slower probes, Leases and progress notifications, serving certificates for the controllers, Go
	// runtime settings by size, and stateless pods that leave a lost node soon.
	revisionIdle

	latestRevision = revisionIdle
)

// outageBeforeUpgrade is how long a component that used to work must fail to start before it gets the latest revision.
const outageBeforeUpgrade = 5 * time.Minute

// template returns the pod template that a component should have. As long as an older revision still renders the
// deployed template, which its hash tells, that one is kept. Any change that replaces the pods anyway brings the latest.
func template(o Observed, c Config, component string) (corev1.PodTemplateSpec, error) {
	wantsLatest := slices.Contains(o.Upgrade.latestTemplates, kindOf(component)) || cannotStart(o, component)
	latest, err := templateAt(o, c, component, latestRevision)
	if deployed := deployedHash(o, component); deployed != "" && deployed != latest.Annotations[HashAnnotation] && !wantsLatest {
		kept, last := withDeployedSidecars(o, c, component)
		for r := revisionInitial; r <= last; r++ {
			if t, found := releasedTemplate(o, kept.at(r), component, r, deployed); found {
				return t, nil
			}
		}
	}
	return latest, err
}

// withDeployedSidecars keeps the images that a release of Metapilot changes, like an older revision. It also returns the
// last revision that can differ from the latest template.
func withDeployedSidecars(o Observed, c Config, component string) (_ Config, last revision) {
	last = latestRevision - 1
	if image := o.Deployments[component].GatewayImage; image != "" && image != c.APIGatewayImage {
		c.APIGatewayImage, last = image, latestRevision
	}
	if component == APIServer && HasTunnel(o.Tenant) && o.Tenant.Spec.Workers.Konnectivity.ServerImage == "" {
		deployed := o.Upgrade.Images[TunnelServer]
		if image, err := tunnelImage(o, c); err == nil && podspec.OtherVersion(deployed, image) {
			c.tunnelImage, last = deployed, latestRevision
		}
	}
	return c, last
}

// releasedTemplate renders an older revision, and reports whether it has the given hash. etcd's hash then covered the
// number of members at creation, 1 or 3, which may have changed since. Its template is also protected against an empty
// start without a new hash: running pods stay, and every pod that is created from now on is protected.
func releasedTemplate(o Observed, c Config, component string, r revision, hash string) (corev1.PodTemplateSpec, bool) {
	if !IsEtcd(component) || r >= revisionEtcdFleet {
		t, err := templateAt(o, c, component, r)
		return t, err == nil && t.Annotations[HashAnnotation] == hash
	}
	copied := *o.Tenant
	o.Tenant = &copied
	for _, members := range []int32{1, 3} {
		copied.Spec.Etcd.Members = members
		if t, err := templateAt(o, c, component, r); err == nil && t.Annotations[HashAnnotation] == hash {
			forbidEmptyStart(&copied, component, &t)
			return t, true
		}
	}
	return corev1.PodTemplateSpec{}, false
}

// at drops the operator settings that a revision did not know, so that they can be set during an upgrade.
func (c Config) at(r revision) Config {
	if r < revisionPlatforms {
		c.PullSecrets, c.OmitUserIDs, c.Images.sharedOnly = nil, false, true
	}
	return c
}

// deployedHash is the hash of the workload's template or, if the workload was deleted, that of a pod it left behind.
func deployedHash(o Observed, component string) string {
	hash := o.Deployments[component].Hash
	if resource, isEtcd := v1alpha1.EtcdComponent(component); isEtcd {
		hash = observedEtcd(o, resource).Hash
	}
	if pods := activePods(o, component); hash == "" && len(pods) > 0 {
		return pods[0].Hash
	}
	return hash
}

// cannotStart reports whether a component serves nothing and will not recover with its deployed template.
func cannotStart(o Observed, component string) bool {
	if readyPods(o, component) > 0 {
		return false
	}
	if !o.Tenant.Status.Initialization.ControlPlaneInitialized {
		return true
	}
	return slices.ContainsFunc(problems(o, component), func(p podstate.Problem) bool {
		return !p.Capacity && o.Now.Sub(p.Since) >= outageBeforeUpgrade
	})
}

// outdatedTemplates lists the components whose deployed template is that of an older revision, and differs, and the
// add-ons that keep an older image.
func outdatedTemplates(o Observed, c Config) (outdated []string) {
	o.Upgrade.latestTemplates = nil
	for _, component := range Components {
		deployed := deployedHash(o, component)
		if deployed == "" {
			continue
		}
		if latest, err := templateAt(o, c, component, latestRevision); err != nil || latest.Annotations[HashAnnotation] == deployed {
			continue
		}
		if kept, err := template(o, c, component); err == nil && kept.Annotations[HashAnnotation] == deployed {
			outdated = append(outdated, component)
		}
	}
	return append(outdated, upgrade.OutdatedAddons(o.Tenant)...)
}
