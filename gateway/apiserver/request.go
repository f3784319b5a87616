package apiserver

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
	"k8s.io/apimachinery/pkg/fields"
)

// requestKind is how the gateway treats a request.
type requestKind int

const (
	otherRequest requestKind = iota
	listRequest
	watchRequest
	metricsRequest
)

// collection is the target of a list or a watch.
type collection struct {
	group, version, namespace, resource string
	query                               url.Values
}

func isUpgrade(r *http.Request) bool {
	return httpguts.HeaderValuesContainsToken(r.Header["Connection"], "upgrade")
}

// classify agrees with kube-apiserver's RequestInfo, except that a list which reads a single key is no list.
func classify(r *http.Request) (requestKind, collection) {
	if r.Method != http.MethodGet {
		return otherRequest, collection{}
	}
	if r.URL.Path == "/metrics" {
		return metricsRequest, collection{}
	}
	c, rest := splitVersion(r.URL.Path)
	switch {
	case len(rest) > 1 && rest[0] == "watch":
		return watchRequest, c
	case len(rest) == 1:
		c.resource = rest[0]
	case len(rest) == 3 && rest[0] == "namespaces" && rest[2] != "status" && rest[2] != "finalize":
		c.namespace, c.resource = rest[1], rest[2]
	default:
		return otherRequest, c
	}
	c.query = r.URL.Query()
	return c.kind(), c
}

// splitVersion returns the path segments after the API version; none for a path outside the resource API.
func splitVersion(path string) (collection, []string) {
	switch parts := strings.Split(strings.Trim(path, "/"), "/"); {
	case len(parts) > 2 && parts[0] == "api":
		return collection{version: parts[1]}, parts[2:]
	case len(parts) > 3 && parts[0] == "apis":
		return collection{group: parts[1], version: parts[2]}, parts[3:]
	}
	return collection{}, nil
}

func (c *collection) kind() requestKind {
	if watch := c.query["watch"]; len(watch) > 0 && watch[0] != "0" && !strings.EqualFold(watch[0], "false") {
		return watchRequest
	}
	// Without a namespace, the API server scans all objects of a namespaced resource for the name.
	if c.selectsByName() && (c.namespace != "" || c.resource == "nodes" || c.resource == "namespaces") {
		return otherRequest
	}
	return listRequest
}

func (c *collection) selectsByName() (byName bool) {
	if selector, err := fields.ParseSelector(c.query.Get("fieldSelector")); err == nil {
		_, byName = selector.RequiresExactMatch("metadata.name")
	}
	return byName
}

// limit is the page size: 0 for none, and negative if it is invalid.
func (c *collection) limit() int64 {
	if !c.query.Has("limit") {
		return 0
	}
	limit, err := strconv.ParseInt(c.query.Get("limit"), 10, 64)
	if err != nil {
		return -1
	}
	return limit
}

func (c *collection) continues() bool { return c.query.Get("continue") != "" }

func (c *collection) hasSelector() bool {
	return c.query.Get("labelSelector") != "" || c.query.Get("fieldSelector") != ""
}

// wantsMostRecent reports whether the request has no resource version semantics of its own.
func (c *collection) wantsMostRecent() bool {
	return !c.continues() && c.query.Get("resourceVersion") == "" && c.query.Get("resourceVersionMatch") == ""
}
