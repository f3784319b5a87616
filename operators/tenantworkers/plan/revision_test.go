package plan

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func withWorkers(t *testing.T) (o Observed) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(baseline), &o); err != nil {
		t.Fatal(err)
	}
	o.Tenant.Spec.Workers = &v1alpha1.Workers{}
	return o
}

// Nothing but the image of an add-on waits for an upgrade, so any other change would restart it in all tenants at once.
func TestPodTemplatesAreThoseOfTheRelease(t *testing.T) {
	released := map[string]string{KubeProxy: "4dc0e3a80d4573f3", Konnectivity: "6fd7e68c7e5c2e25", CoreDNS: "abe90637a0dcd004"}
	o := withWorkers(t)
	o.Images.Exact = map[string]string{"coredns@v1": "coredns", "konnectivity-agent@v1": "agent"}
	for _, addon := range Decide(o) {
		for _, object := range addon.Objects {
			if kind := object.Kind(); kind == "Deployment" || kind == "DaemonSet" {
				text, err := toJSON(object.field("spec", "template"))
				if got := Digest(text)[:16]; err != nil || got != released[addon.Name] {
					t.Errorf("the pod template of %s has changed, and has the digest %s (%v)", addon.Name, got, err)
				}
			}
		}
	}
}

func TestNewImageWaitsForAnUpgrade(t *testing.T) {
	const old, current = "registry.k8s.io/coredns/coredns:v1.0.0", "registry.k8s.io/coredns/coredns:v1.14.2"
	inPhase := func(phase v1alpha1.UpgradePhase) func(*Observed) {
		return func(o *Observed) { o.Tenant.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: phase} }
	}
	for name, test := range map[string]struct {
		change      func(*Observed)
		image, next string
	}{
		"at rest":           {func(*Observed) {}, old, current},
		"queued":            {inPhase(v1alpha1.UpgradeQueued), old, current},
		"after an upgrade":  {inPhase(v1alpha1.UpgradeCompleted), old, current},
		"in phase Addons":   {inPhase(v1alpha1.UpgradeAddons), current, ""},
		"the user's choice": {func(o *Observed) { o.Tenant.Spec.Workers.CoreDNS.Image = current }, current, ""},
		"another registry":  {func(o *Observed) { o.Images.Repository = "example.org:5000" }, "example.org:5000/coredns/coredns:v1.14.2", ""},
	} {
		o := withWorkers(t)
		o.Tenant.Status.Workers = &v1alpha1.WorkersStatus{Addons: []v1alpha1.AddonStatus{{Name: CoreDNS, Image: old}}}
		test.change(&o)
		addon := coreDNS(o)
		if got := addonStatus(o, addon, Result{Objects: addon.Objects}); got.Image != test.image || got.NextImage != test.next {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
