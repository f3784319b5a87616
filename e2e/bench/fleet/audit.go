package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"time"
)

// request is an audit event for a request of the cluster-scaler.
type request struct {
	Stage                    string
	RequestURI               string
	Verb                     string
	ObjectRef                struct{ Resource, Subresource, APIGroup string }
	RequestReceivedTimestamp time.Time
}

// requests returns the completed requests of the audit log.
func (p *metaCluster) requests() (all []request, err error) {
	file, err := os.Open(p.audit)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, mib)
	for lines.Scan() {
		var r request
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			return nil, fmt.Errorf("reading the API server's audit log: %w", err)
		}
		if r.Stage == "ResponseComplete" {
			all = append(all, r)
		}
	}
	return all, lines.Err()
}

// verbAndResource returns the verb and resource, such as "list pods".
func (r *request) verbAndResource() string {
	what := r.Verb + " " + r.ObjectRef.Resource
	if r.ObjectRef.APIGroup == metricsAPIGroup { // The metrics API also has a resource named "pods".
		what += "." + r.ObjectRef.APIGroup
	}
	if r.ObjectRef.Subresource != "" {
		what += "/" + r.ObjectRef.Subresource
	}
	return what
}

// countRequests counts the requests of a period by verb and resource.
func countRequests(all []request, from, until time.Time) map[string]int {
	counts := map[string]int{}
	for i := range all {
		if r := &all[i]; r.Verb != "watch" && !r.RequestReceivedTimestamp.Before(from) && r.RequestReceivedTimestamp.Before(until) {
			counts[r.verbAndResource()]++
		}
	}
	return counts
}

// countUnpaginatedLists counts unpaginated lists by resource. It skips relists from a resource version, which client-go's reflector
// sends without a limit so that the watch cache serves them. The metrics API has no pagination, and is counted separately.
func countUnpaginatedLists(all []request) (lists map[string]int, metricsAPILists int) {
	lists = map[string]int{}
	for i := range all {
		r := &all[i]
		if r.Verb != "list" {
			continue
		}
		if r.ObjectRef.APIGroup == metricsAPIGroup {
			metricsAPILists++
			continue
		}
		uri, err := url.ParseRequestURI(r.RequestURI)
		if err != nil {
			lists[r.verbAndResource()]++
			continue
		}
		if version := uri.Query().Get("resourceVersion"); uri.Query().Get("limit") == "" && (version == "" || version == "0") {
			lists[r.verbAndResource()]++
		}
	}
	return lists, metricsAPILists
}

const metricsAPIGroup = "metrics.k8s.io"
