package apiserver

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
	"k8s.io/apimachinery/pkg/fields"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

// requestKind is how the gateway treats a request.
type requestKind int

const (
	otherRequest requestKind = iota
	listRequest
	watchRequest
	writeRequest
	metricsRequest
)

// collection is the target of a list, a watch or a write.
type collection struct {
	group, version, namespace, resource string
	query                               url.Values // nil for a write
	named                               bool       // the path has the name of an object
	writeVerb                           string
}

func isUpgrade(r *http.Request) bool {
	return httpguts.HeaderValuesContainsToken(r.Header["Connection"], "upgrade")
}

// classify parses a request like kube-apiserver's RequestInfo, except that a list of a single key is an otherRequest.
func classify(r *http.Request) (requestKind, collection) {
	if r.Method == http.MethodGet && r.URL.Path == "/metrics" {
		return metricsRequest, collection{}
	}
	c, rest := splitVersion(r.URL.Path)
	watchPath := len(rest) > 1 && rest[0] == "watch"
	if watchPath {
		rest = rest[1:]
	}
	subresource := c.setResource(rest)
	switch {
	case c.resource == "":
		return otherRequest, c
	case r.Method != http.MethodGet:
		c.writeVerb = writeVerbs[r.Method]
		if c.writeVerb == "" || isUpgrade(r) || slices.Contains(proxiedSubresources, subresource) {
			return otherRequest, c
		}
		return writeRequest, c
	case watchPath:
		c.query = r.URL.Query()
		return watchRequest, c
	case c.named:
		return otherRequest, c
	}
	c.query = r.URL.Query()
	return c.kind(), c
}

var (
	writeVerbs = map[string]string{
		http.MethodPost: rules.Create, http.MethodPut: rules.Update, http.MethodPatch: rules.Patch, http.MethodDelete: rules.Delete,
	}
	// proxiedSubresources are the subresources whose requests the API server passes on to a node or a pod.
	proxiedSubresources = []string{"exec", "attach", "portforward", "proxy"}
)

// setResource sets the namespace and resource from the path segments after the API version.
func (c *collection) setResource(rest []string) (subresource string) {
	if len(rest) > 2 && rest[0] == "namespaces" && rest[2] != "status" && rest[2] != "finalize" {
		c.namespace, rest = rest[1], rest[2:]
	}
	if len(rest) > 0 {
		c.resource, c.named = rest[0], len(rest) > 1
	}
	if len(rest) > 2 {
		return rest[2]
	}
	return ""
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
	switch {
	case c.isSet("watch"):
		return watchRequest
	case c.readsOneKey():
		return otherRequest
	}
	return listRequest
}

// isSet reads a boolean parameter as the API server does.
func (c *collection) isSet(name string) bool {
	values := c.query[name]
	return len(values) > 0 && values[0] != "0" && !strings.EqualFold(values[0], "false")
}

// readsOneKey reports whether etcd reads a single key. Selecting a name across all namespaces is a scan.
func (c *collection) readsOneKey() bool {
	return c.named || c.selectsByName() && (c.namespace != "" || c.resource == "nodes" || c.resource == "namespaces")
}

func (c *collection) marksInitialEvents() bool { return c.isSet("sendInitialEvents") }

// sendsInitialEvents reports whether a watch starts with the existing objects of a collection.
func (c *collection) sendsInitialEvents() bool {
	version := c.query.Get("resourceVersion")
	implied := !c.query.Has("sendInitialEvents") && (version == "" || version == "0")
	return (implied || c.marksInitialEvents()) && !c.readsOneKey()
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

func (c *collection) continues() bool { return c.query.Get("continue") != "" && !c.isSet("watch") }

func (c *collection) hasSelector() bool {
	return c.query.Get("labelSelector") != "" || c.query.Get("fieldSelector") != ""
}

// wantsMostRecent reports whether the request has no resource version semantics of its own.
func (c *collection) wantsMostRecent() bool {
	return !c.continues() && c.query.Get("resourceVersion") == "" && c.query.Get("resourceVersionMatch") == ""
}
