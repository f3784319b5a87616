package backup

import (
	"bytes"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// maxDeferredRevisions limits the revisions that wait for upload, so that a restarted agent is well within maxBacklog.
const maxDeferredRevisions = maxBacklog / 4

// isRoutine reports whether a key changes even in an idle Kubernetes cluster, as Leases, Events and the canary do.
func isRoutine(key []byte) bool {
	folders := []string{"/registry/leases/", "/registry/masterleases/", "/registry/peerserverleases/", "/registry/events/"}
	return slices.ContainsFunc(folders, func(folder string) bool { return bytes.HasPrefix(key, []byte(folder)) }) ||
		string(key) == "compact_rev_key" || string(key) == "/registry/configmaps/kube-system/metapilot-canary"
}

// mayDeferUpload reports whether the upload of the current delta can wait, because it has only routine changes. It
// never waits during a snapshot, whose verification needs the deltas.
func (r *streamer) mayDeferUpload() bool {
	if r.hasNonRoutine || r.snapshotting.Load() || time.Since(r.lastUpload) >= r.options.IdleInterval {
		return false
	}
	return r.segment == nil || r.segment.rawBytes < maxSegmentBytes && r.position.Revision-r.segment.delta.First < maxDeferredRevisions
}

// reportDeferred advances BackedUpUntil in the status for a deferred upload: the store lacks only routine changes.
func (s *session) reportDeferred(u deltaUpload) {
	if head, _ := s.headAndManifest(); head.Timeline == u.position.Timeline {
		s.locked(func() { s.status.BackedUpUntil = timeutil.Later(s.status.BackedUpUntil, u.position.Until) })
	}
}
