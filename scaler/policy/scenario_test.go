package policy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// defaults are few, and differ from the scenarios' values. They set every threshold; see the command built-in.
func defaults() model.Policy {
	return model.Policy{
		Up: model.Auto, Down: model.DryRun, OOM: true, Estimate: true, Profile: true, Factors: []int64{150, 300},
		CPU: model.Utilization{Enabled: true, Above: 80, For: time.Minute}, Memory: model.Utilization{Enabled: true, Above: 85},
		Below: 40, DownStep: 25, DownWindow: 12 * time.Hour, CPUTarget: 60, MemoryTarget: 70, Tolerance: 10,
	}
}

// scene is a ClusterScaler and ScalingPolicies around it.
type scene struct {
	cs       v1alpha1.ClusterScaler
	policies []v1alpha1.ScalingPolicy
	defaults model.Policy
}

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := &scene{defaults: defaults()}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			command := commands[d.Cmd]
			if command == nil {
				d.Fatalf(t, "there is no command %q", d.Cmd)
			}
			return command(t, s, d)
		})
	})
}

var commands = map[string]func(*testing.T, *scene, *datadriven.TestData) string{
	"conflicts": conflicts,
	"told":      status,
	"survey":    look,
	// built-in: use the real defaults, in which some thresholds are unset.
	"built-in": func(_ *testing.T, s *scene, _ *datadriven.TestData) string {
		s.defaults = plan.Defaults()
		return ""
	},
	// scaler NAMESPACE/NAME [LABEL=VALUE ...], and its spec.
	"scaler": func(t *testing.T, s *scene, d *datadriven.TestData) string {
		s.cs = v1alpha1.ClusterScaler{}
		s.cs.Namespace, s.cs.Name, _ = strings.Cut(d.CmdArgs[0].Key, "/")
		s.cs.Labels = map[string]string{}
		for _, label := range d.CmdArgs[1:] {
			s.cs.Labels[label.Key] = label.Vals[0]
		}
		return read(t, d, &s.cs.Spec)
	},
	// policy NAMESPACE/NAME, and its spec; without one it is removed.
	"policy": func(t *testing.T, s *scene, d *datadriven.TestData) string {
		p := v1alpha1.ScalingPolicy{}
		p.Namespace, p.Name, _ = strings.Cut(d.CmdArgs[0].Key, "/")
		for i := range s.policies {
			if one := &s.policies[i]; one.Namespace == p.Namespace && one.Name == p.Name {
				s.policies = append(s.policies[:i:i], s.policies[i+1:]...)
				break
			}
		}
		if d.Input != "" {
			read(t, d, &p.Spec)
			s.policies = append([]v1alpha1.ScalingPolicy{p}, s.policies...)
		}
		return ""
	},
	// said COMPONENT: what does not come from the defaults, and what was overruled.
	"said": func(_ *testing.T, s *scene, d *datadriven.TestData) string {
		var out strings.Builder
		e := For(s.defaults, &s.cs, s.policies).Of(d.CmdArgs[0].Key)
		for _, v := range e.Values() {
			if v.From == Defaults {
				continue
			}
			fmt.Fprintf(&out, "%s %s by %s", v.Field, v.Value, v.From)
			for _, o := range v.Overruled {
				fmt.Fprintf(&out, ", not %s by %s", o.Value, o.From)
			}
			out.WriteString("\n")
		}
		if e.Paused != "" {
			fmt.Fprintf(&out, "paused: %s, until %s\n", e.Paused, e.PausedUntil.Format(time.RFC3339))
		}
		return out.String()
	},
	// windows: the maintenance that counts, and whose it is.
	"windows": func(_ *testing.T, s *scene, _ *datadriven.TestData) string {
		all, by := For(s.defaults, &s.cs, s.policies).Maintenance()
		whose := "its own"
		if by != nil {
			whose = Name(by)
		}
		var out strings.Builder
		for _, w := range all {
			fmt.Fprintf(&out, "%s for %s, %s\n", w.Schedule, Short(w.Duration.Duration), whose)
		}
		return out.String()
	},
}

// conflicts COMPONENT...: what does not go together in the ClusterScaler's policy.
func conflicts(_ *testing.T, s *scene, d *datadriven.TestData) string {
	return lines(For(s.defaults, &s.cs, s.policies).Conflicts(names(d)))
}

// status: told COMPONENT... prints the ClusterScaler's status.
func status(_ *testing.T, s *scene, d *datadriven.TestData) string {
	var all []string
	for _, v := range For(s.defaults, &s.cs, s.policies).StatusValues(names(d)) {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %s: %s, by %s", v.Component, v.Field, v.Value, v.From)))
	}
	return lines(all)
}

// look: survey is what is found of each policy, with the ClusterScaler as the only one.
func look(_ *testing.T, s *scene, _ *datadriven.TestData) string {
	var all []string
	for i, f := range Survey(s.defaults, s.policies, []v1alpha1.ClusterScaler{s.cs}, []string{"etcd", "kube-apiserver"}) {
		all = append(all, fmt.Sprintf("%s/%s reaches %d", s.policies[i].Namespace, s.policies[i].Name, f.Reaches))
		for _, c := range f.Conflicts {
			all = append(all, "  "+c)
		}
		if len(f.Unknown) > 0 {
			all = append(all, fmt.Sprintf("  names %q, and there are %q", f.Unknown, f.Known))
		}
	}
	return lines(all)
}

func names(d *datadriven.TestData) (all []string) {
	for _, arg := range d.CmdArgs {
		all = append(all, arg.Key)
	}
	return all
}

func lines(all []string) string {
	if len(all) == 0 {
		return "nothing"
	}
	return strings.Join(all, "\n")
}

func read(t *testing.T, d *datadriven.TestData, into any) string {
	if err := yaml.UnmarshalStrict([]byte(d.Input), into); err != nil {
		d.Fatalf(t, "%v", err)
	}
	return ""
}
