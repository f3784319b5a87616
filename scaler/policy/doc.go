// Package policy merges the layers of configuration that apply to a ClusterScaler's components. It tracks where each
// value comes from and finds conflicts. Package calendar evaluates the time windows.
//
// From lowest to highest precedence, the layers are: Metapilot's defaults; ScalingPolicies without a selector in
// metapilot-system; those in the ClusterScaler's namespace; those with a selector; the per-component settings of
// ScalingPolicies, in the same order; the ClusterScaler; and its per-component settings.
package policy
