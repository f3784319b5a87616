package plan

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/doctest"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

var allPresets = []v1alpha1.Preset{v1alpha1.PresetS, v1alpha1.PresetM, v1alpha1.PresetL, v1alpha1.PresetXL}

func observedWithPreset(p v1alpha1.Preset, version string) Observed {
	o := newWorld().o
	o.Tenant.Spec.Preset, o.Tenant.Spec.Version = p, version
	return o
}

// Every flag of a preset exists in every version with a valid value, and users can override it.
func TestPresetFlagsAreValidExtraArgs(t *testing.T) {
	for series := range config.Minors {
		for _, p := range allPresets {
			for component, set := range sizing.Presets[p].Flags {
				o := observedWithPreset(p, "v"+series+".0")
				o.Tenant.Spec.Etcd.Version = etcdnames.Release36
				var args []string
				for name, value := range set {
					args = append(args, name+"="+value)
				}
				w := world{o: o}
				w.configure(t, withArgs(component, args...))
				if wrong := renderOf(o, Config{}).CheckArgs(component); wrong != "" {
					t.Errorf("%s, preset %s: %s", series, p, wrong)
				}
			}
		}
	}
}

func TestPresetSIsTheDefault(t *testing.T) {
	w := configuredWorld(t, "{}")
	before := fmt.Sprint(hashes(t, w))
	w.configure(t, "preset: S")
	if after := fmt.Sprint(hashes(t, w)); after != before {
		t.Errorf("preset S changes the templates from %s to %s", before, after)
	}
}

func TestPresetGatesDependOnTheVersion(t *testing.T) {
	for version, want := range map[string]string{"v1.33.4": config.WarmCacheGate, "v1.35.4": config.WarmCacheGate, "v1.36.3": ""} {
		args := componentArgs(observedWithPreset(v1alpha1.PresetL, version), APIServer)
		if got := valuesOf(args, config.FeatureGatesFlag); got != want {
			t.Errorf("%s has the gates %q, want %q", version, got, want)
		}
	}
}

func TestNetworkFitsPreset(t *testing.T) {
	for spec, want := range map[string]string{
		"preset: M": "PodRangeTooSmall: the pod range 10.244.0.0/16 holds 256 nodes",
		"{preset: M, network: {nodeCIDRMaskSize: 25}}":                                     "Fits",
		"preset: M\n" + withArgs(ControllerManager, "node-cidr-mask-size=25"):              "Fits",
		"{preset: XL, network: {podCIDRs: [10.128.0.0/11, 'fd00::/56']}}":                  "fd00::/56 holds 256 nodes",
		"{preset: XL, network: {podCIDRs: [10.128.0.0/11]}}":                               "Fits",
		"{preset: XL, network: {podCIDRs: [10.128.0.0/11], serviceCIDRs: [10.96.0.0/20]}}": "ServiceRangeTooSmall",
	} {
		w := newWorld()
		w.configure(t, spec)
		if c := render.NetworkFitsPreset(w.o.Tenant); !strings.Contains(c.Reason+": "+c.Message, want) {
			t.Errorf("%s: got %s: %s, want %s", spec, c.Reason, c.Message, want)
		}
	}
}

func TestPresetReferenceIsTrue(t *testing.T) {
	page := doctest.Section(t, "reference/presets.md", "## Flags") + doctest.Section(t, "reference/presets.md", "## Initial sizes")
	expectRow := func(start string, cell func(Observed) string) {
		for _, p := range allPresets {
			start += " " + cell(observedWithPreset(p, "v1.36.3")) + " |"
		}
		if !strings.Contains(page, start+"\n") {
			t.Errorf("the reference lacks the row\n%s", start)
		}
	}
	for _, component := range Components {
		for _, name := range tenant.SortedKeys(sizing.Presets[v1alpha1.PresetXL].Flags[component]) {
			expectRow(fmt.Sprintf("| %s | `%s` |", component, name), func(o Observed) string {
				return cmp.Or(config.ParseArgs(componentArgs(o, component)).Last(name), "unset")
			})
		}
		expectRow("| "+component+" |", func(o Observed) string {
			s := EffectiveSize(o.Tenant, component)
			return fmt.Sprintf("%s, %s, %s", &s.Requests.CPU, &s.Requests.Memory, &s.Limits.Memory)
		})
	}
}
