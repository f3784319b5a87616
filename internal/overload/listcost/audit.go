package listcost

import (
	"cmp"
	"encoding/json"
	"hash/maphash"
	"net/http"
	"net/url"
	"slices"
	"time"
)

const maxUnfinished = 100_000

// auditLog ranks audit events.
type auditLog struct {
	tally
	streamingLists, startedWatches, endedWatches int
	// unfinished has the audit IDs of the requests that were received and have not completed.
	unfinished map[string]struct{}
}

type auditEvent struct {
	AuditID, Stage, Verb, RequestURI, UserAgent string
	User                                        struct{ Username string }
	ObjectRef                                   struct{ Resource, Subresource string }
	ResponseStatus                              struct{ Code int }
	RequestReceivedTimestamp, StageTimestamp    time.Time
}

// proxiedSubresources are the subresources whose requests last for as long as their clients want.
var proxiedSubresources = []string{"exec", "attach", "portforward", "proxy"}

func (a *auditLog) event(object []byte) {
	var e auditEvent
	if err := json.Unmarshal(object, &e); err != nil || e.Stage == "" {
		a.skipped++
		return
	}
	a.found++
	switch {
	case !a.trackStage(&e): // This verb or stage is not ranked.
	case e.RequestReceivedTimestamp.IsZero() || e.StageTimestamp.Before(e.RequestReceivedTimestamp):
		a.skipped++
	default: // The audit ID alone does not identify a request: a client can set it.
		e.RequestReceivedTimestamp, e.StageTimestamp = e.RequestReceivedTimestamp.UTC(), e.StageTimestamp.UTC()
		a.add(maphash.Comparable(entrySeed, e), e.usage())
	}
}

// trackStage tracks open requests, and reports whether to count this event: the end of a request or start of a watch.
func (a *auditLog) trackStage(e *auditEvent) bool {
	ended := e.Stage == "ResponseComplete" || e.Stage == "Panic"
	switch e.Verb {
	case "list", "create", "update", "patch", "delete", "deletecollection":
		if slices.Contains(proxiedSubresources, e.ObjectRef.Subresource) {
			return false
		}
		delete(a.unfinished, e.AuditID)
		if !ended && len(a.unfinished) < maxUnfinished {
			a.unfinished[e.AuditID] = struct{}{}
		}
		return ended
	case "watch":
		return a.trackWatchStage(e, ended)
	}
	return false
}

func (a *auditLog) trackWatchStage(e *auditEvent, ended bool) bool {
	if ended {
		a.endedWatches++
	}
	if e.Stage != "ResponseStarted" {
		return false
	}
	a.startedWatches++
	if e.query().Get("sendInitialEvents") == "true" {
		a.streamingLists++
	}
	return true
}

func (e *auditEvent) query() url.Values {
	if uri, err := url.ParseRequestURI(e.RequestURI); err == nil {
		return uri.Query()
	}
	return nil
}

func (e *auditEvent) usage() Usage {
	u := Usage{Key: NewKey(cmp.Or(e.User.Username, Unknown), e.UserAgent, e.ObjectRef.Resource).WithVerb(e.Verb)}
	if e.ResponseStatus.Code == http.StatusTooManyRequests {
		u.Rejected = 1
		return u
	}
	u.Requests, u.Seconds = 1, e.StageTimestamp.Sub(e.RequestReceivedTimestamp).Seconds()
	if e.query().Get("continue") != "" {
		u.Pages = 1
	}
	return u
}
