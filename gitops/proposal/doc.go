// Package proposal edits a GitOps repository to widen the policy bounds that block the cluster-scaler. Sizes are never
// in Git, so only bounds are proposed.
//
// A proposal is a ScalingPolicy with a high priority and an expiry date in its name. The rest of an edited file is
// preserved byte for byte.
package proposal
