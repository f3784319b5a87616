// Package assign decides which shard scrapes each target, and how many shards are needed. In each pass, call:
//
//  1. Locate, to derive the shards' states and the targets' locations from the shards' reports.
//  2. Decide, to get a Plan.
//  3. Handover, to get what each replica must scrape now.
//
// The package is deterministic and stateless. The caller carries the scale-down timer and each Target's location to the
// next pass; losing them in a restart causes no moves. Targets that are down are assigned too, so that they report up=0.
package assign
