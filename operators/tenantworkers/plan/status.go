package plan

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
)

// maxMessageBytes bounds the message of one add-on, which may quote an API server.
const maxMessageBytes = 800

// Result is the outcome of applying an add-on.
type Result struct {
	// Objects are the add-on's objects as the tenant has them.
	Objects []Object
	// Foreign names the objects that exist and that Metapilot did not create.
	Foreign []string
	// Errors are the requests that failed.
	Errors []string
}

// severity orders states from best to worst.
var severity = []v1alpha1.AddonState{
	v1alpha1.AddonReady, v1alpha1.AddonUnmanaged, v1alpha1.AddonWaitingForNodes, v1alpha1.AddonProgressing, v1alpha1.AddonFailed,
}

func worse(a, b v1alpha1.AddonState) bool {
	return slices.Index(severity, a) > slices.Index(severity, b)
}

// Status returns status.workers. Results may include add-ons that were removed from the spec and could not be deleted.
func Status(o Observed, addons []Addon, results map[string]Result) *v1alpha1.WorkersStatus {
	s := &v1alpha1.WorkersStatus{ObservedGeneration: o.Tenant.Generation, Nodes: o.Nodes.Total, ReadyNodes: o.Nodes.Ready}
	if previous := o.Tenant.Status.Workers; previous != nil {
		s.Version, s.CABundleDigest = previous.Version, previous.CABundleDigest
	}
	versionApplied, bundlePublished := true, true
	for _, addon := range withRemoved(addons, results) {
		status := addonStatus(o, addon, results[addon.Name])
		s.Addons = append(s.Addons, status)
		if addon.Name == Bootstrap || addon.Name == KubeProxy {
			versionApplied = versionApplied && status.State != v1alpha1.AddonFailed
		}
		bundlePublished = bundlePublished && hasCurrentBundle(addon, results[addon.Name], o.Nodes)
	}
	if versionApplied {
		s.Version = o.Tenant.AddonVersion()
	}
	if bundlePublished {
		s.CABundleDigest = Digest(o.CABundle)
	}
	return s
}

func withRemoved(addons []Addon, results map[string]Result) []Addon {
	var removed []Addon
	for name := range results {
		if !slices.ContainsFunc(addons, func(a Addon) bool { return a.Name == name }) {
			removed = append(removed, Addon{Name: name})
		}
	}
	slices.SortFunc(removed, func(a, b Addon) int { return strings.Compare(a.Name, b.Name) })
	return slices.Concat(addons, removed)
}

// hasCurrentBundle reports whether an add-on and its pods use the current CA bundle, or whether it contains none.
func hasCurrentBundle(addon Addon, result Result, nodes Nodes) bool {
	if !slices.Contains([]string{Bootstrap, KubeProxy, Konnectivity, CoreDNS}, addon.Name) {
		return true
	}
	return len(addon.Objects) > 0 && len(result.Errors) == 0 &&
		!slices.ContainsFunc(result.Objects, func(object Object) bool { return !restarted(object, nodes) })
}

func addonStatus(o Observed, addon Addon, result Result) v1alpha1.AddonStatus {
	s := v1alpha1.AddonStatus{Name: addon.Name, Image: addon.Image, NextImage: addon.nextImage}
	switch {
	case len(result.Errors) > 0:
		s.State, s.Message = v1alpha1.AddonFailed, units.Abridge(result.Errors, 1, ", ")
	case len(result.Foreign) > 0 && addon.Existing == Refuse:
		s.State, s.Message = v1alpha1.AddonFailed, fmt.Sprintf("nothing was applied, because Metapilot did not create %s; "+
			"turn the add-on off to keep them, or label the objects %s=%s to have them overwritten",
			units.Abridge(result.Foreign, 3, ", "), AddonLabel, addon.Name)
	case addon.State != "":
		s.State, s.Message = addon.State, addon.Message
	default:
		s.State, s.Message = appliedState(result, o.Nodes)
	}
	if len(result.Objects) == 0 {
		s.Image = previousImage(o.Tenant, addon.Name)
	}
	if len(s.Message) > maxMessageBytes {
		s.Message = s.Message[:maxMessageBytes] + "..."
	}
	s.Message = strings.ToValidUTF8(s.Message, "")
	return s
}

func appliedState(result Result, nodes Nodes) (state v1alpha1.AddonState, message string) {
	state = v1alpha1.AddonReady
	untouched := slices.Clone(result.Foreign)
	for _, object := range result.Objects {
		if object.Unmanaged() {
			untouched = append(untouched, object.String())
		}
		if s, m := health(object, nodes); worse(s, state) {
			state, message = s, m
		}
	}
	if state == v1alpha1.AddonReady && len(untouched) > 0 {
		return v1alpha1.AddonUnmanaged, "objects that a user maintains are not updated: " + units.Abridge(untouched, 3, ", ")
	}
	return state, message
}

// Condition returns AddonsReady, which quotes the add-on in the worst state.
func Condition(s *v1alpha1.WorkersStatus) metav1.Condition {
	worst := v1alpha1.AddonStatus{State: v1alpha1.AddonReady}
	for _, addon := range s.Addons {
		if worse(addon.State, worst.State) {
			worst = addon
		}
	}
	c := metav1.Condition{
		Type: v1alpha1.AddonsReadyCondition, Status: metav1.ConditionFalse, Message: worst.Name + ": " + worst.Message,
	}
	switch worst.State {
	case v1alpha1.AddonFailed:
		c.Reason = "AddonFailed"
	case v1alpha1.AddonProgressing:
		c.Reason = "Progressing"
	case v1alpha1.AddonWaitingForNodes:
		c.Reason, c.Message = "NoNodes", "the add-ons are applied, and the tenant has no nodes; see metapilot join-command"
	case v1alpha1.AddonUnmanaged:
		c.Status, c.Reason = metav1.ConditionTrue, "PartlyUnmanaged"
	case v1alpha1.AddonReady:
		c.Status, c.Reason, c.Message = metav1.ConditionTrue, "Healthy", "all add-ons are healthy"
	}
	return c
}

// Settled reports whether the status will stay as it is unless the inputs change or something breaks.
func Settled(s *v1alpha1.WorkersStatus, results map[string]Result) bool {
	for _, result := range results {
		if len(result.Errors) > 0 {
			return false
		}
	}
	return !slices.ContainsFunc(s.Addons, func(a v1alpha1.AddonStatus) bool { return a.State == v1alpha1.AddonProgressing })
}
