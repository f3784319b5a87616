package backup

import (
	"bytes"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// maxHeldRevisions keeps what a killed agent has to catch up with well below maxBacklog.
const maxHeldRevisions = maxBacklog / 4

// isRoutine reports whether an idle Kubernetes cluster keeps changing a key: Leases, Events, and the tenant's canary.
func isRoutine(key []byte) bool {
	folders := []string{"/registry/leases/", "/registry/masterleases/", "/registry/peerserverleases/", "/registry/events/"}
	return slices.ContainsFunc(folders, func(folder string) bool { return bytes.HasPrefix(key, []byte(folder)) }) ||
		string(key) == "compact_rev_key" || string(key) == "/registry/configmaps/kube-system/metapilot-canary"
}

// mayHold reports whether the upload can wait, because there are only routine changes. A snapshot waits for the deltas.
func (r *streamer) mayHold() bool {
	if r.urgent || r.snapshotting.Load() || time.Since(r.lastUpload) >= r.options.IdleInterval {
		return false
	}
	return r.segment == nil || r.segment.rawBytes < maxSegmentBytes && r.position.Revision-r.segment.delta.First < maxHeldRevisions
}

// reportHeld publishes the time up to which nothing but routine changes is missing from the store.
func (s *session) reportHeld(c cut) {
	if head, _ := s.state(); head.Timeline == c.position.Timeline {
		s.locked(func() { s.status.BackedUpUntil = timeutil.Later(s.status.BackedUpUntil, c.position.Until) })
	}
}
