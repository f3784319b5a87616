package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
)

// build is the step of "metacluster up" that builds all components, one at a time because each uses every core.
func (u *upping) build(ctx context.Context) (err error) {
	if u.built, err = Build(ctx, u.store, u.r, names()...); err != nil {
		return err
	}
	for _, version := range u.TenantVersions {
		if version == component.NewestEtcdVersion {
			continue
		}
		c, err := component.Find(component.Kubernetes, version)
		if err != nil {
			return err
		}
		b, err := buildOne(ctx, u.store, u.r, c)
		if err != nil {
			return err
		}
		u.tenants = append(u.tenants, b, b.APIServerImage())
	}
	switch {
	case len(u.TenantVersions) == 0:
		return nil
	case len(u.tenants) == 0:
		return fmt.Errorf("%s is a version of etcd; also give the tenants' version of Kubernetes, such as --tenant-version %s",
			component.NewestEtcdVersion, component.SelectedVersion())
	}
	konnectivity, err := BuildVersion(ctx, u.store, u.r, component.KonnectivityServer, "")
	if err != nil {
		return err
	}
	u.tenants = append(u.tenants, konnectivity)
	if slices.Contains(u.TenantVersions, component.NewestEtcdVersion) {
		etcd, err := BuildVersion(ctx, u.store, u.r, component.Etcd, component.NewestEtcdVersion)
		if err != nil {
			return err
		}
		u.tenants = append(u.tenants, etcd)
	}
	return u.locateAddons()
}

// locateAddons records the images that only tenants' worker nodes run. StartWorker builds them later.
func (u *upping) locateAddons() error {
	for _, c := range component.All() {
		forTenant := c.Name == component.KubeProxy && slices.Contains(u.TenantVersions, c.Version)
		if forTenant || c.Name == component.CoreDNS || c.Name == component.KonnectivityAgent {
			b, _, err := u.store.Locate(c)
			if err != nil {
				return err
			}
			u.addons = append(u.addons, b)
		}
	}
	return nil
}

// names returns the names of the components that every meta cluster needs.
func names() []string {
	return []string{
		component.Pause, component.Workload, component.Kubernetes, component.Etcd, component.CoreDNS, component.MetricsServer,
		component.VolumeProvisioner,
	}
}

// Build builds the named components at their default versions, and reports the progress.
func Build(ctx context.Context, store component.Store, r *progress.Reporter, names ...string) (map[string]component.Built, error) {
	all := map[string]component.Built{}
	for _, name := range names {
		c, err := component.Find(name, "")
		if err != nil {
			return nil, err
		}
		if all[name], err = buildOne(ctx, store, r, c); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// BuildVersion builds one component at the given version, or at its default version if version is empty.
func BuildVersion(ctx context.Context, store component.Store, r *progress.Reporter, name, version string) (component.Built, error) {
	c, err := component.Find(name, version)
	if err != nil {
		return component.Built{}, err
	}
	return buildOne(ctx, store, r, c)
}

func buildOne(ctx context.Context, store component.Store, r *progress.Reporter, c component.Component) (b component.Built, err error) {
	title := "building " + c.Name + " " + c.Version
	_, cached, err := store.Locate(c)
	if err != nil {
		return b, err
	}
	expectedDuration := c.Usually
	if cached {
		expectedDuration = ""
	}
	err = r.Step(title, expectedDuration, func() (string, error) {
		b, err = store.Build(ctx, c, filepath.Join(store.Root, "logs", c.Name+"-"+c.Version+".log"))
		if cached {
			return "cached", err
		}
		return "built", err
	})
	return b, err
}
