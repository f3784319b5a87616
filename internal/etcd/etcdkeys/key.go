// Package etcdkeys lists the keys of an etcd cluster and decodes the Kubernetes objects stored in them, without
// revealing Secrets.
package etcdkeys

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// DefaultPrefix is the default of kube-apiserver's --etcd-prefix.
const DefaultPrefix = "/registry"

// OtherResource groups the keys that have no folder.
const OtherResource = "(other)"

// storageNames maps the folders whose names differ from those of their resources.
var storageNames = map[string]string{
	"minions":            "nodes",
	"controllers":        "replicationcontrollers",
	"ingress":            "ingresses",
	"services/specs":     "services",
	"services/endpoints": "endpoints",
}

// Resource returns the Kubernetes resource that a key below the API server's prefix belongs to, such as "pods" or
// "widgets.example.com". For any other key it returns up to two leading folders, such as "/app/users".
func Resource(key, prefix string) string {
	prefix = strings.TrimSuffix("/"+strings.Trim(cmp.Or(prefix, DefaultPrefix), "/"), "/") + "/"
	rest, isKubernetes := strings.CutPrefix(key, prefix)
	if !isKubernetes {
		return leadingFolders(key)
	}
	parts := strings.SplitN(rest, "/", 3)
	switch {
	case len(parts) == 3 && strings.Contains(parts[0], "."):
		return parts[1] + "." + parts[0]
	case len(parts) == 3 && parts[0] == "services":
		return cmp.Or(storageNames["services/"+parts[1]], parts[0])
	}
	return cmp.Or(storageNames[parts[0]], parts[0], OtherResource)
}

func leadingFolders(key string) string {
	rest, _ := strings.CutPrefix(key, "/")
	parts := strings.SplitN(rest, "/", 3)
	if len(parts) == 1 {
		return OtherResource
	}
	return key[:len(key)-len(rest)] + strings.Join(parts[:len(parts)-1], "/")
}

// Quote returns a key in a form that is safe to print and that Unquote reverses: the key itself if it is plain text,
// and otherwise a Go string literal.
func Quote(key string) string {
	if strings.HasPrefix(key, `"`) || strings.TrimSpace(key) != key || !printable(key) {
		return strconv.Quote(key)
	}
	return key
}

// Unquote returns the key that Quote has printed.
func Unquote(text string) (string, error) {
	if !strings.HasPrefix(text, `"`) {
		return text, nil
	}
	key, err := strconv.Unquote(text)
	if err != nil {
		return "", fmt.Errorf(`invalid key %q: a key that starts with a quote must be a string such as "a\x00b"`, text)
	}
	return key, nil
}

func printable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}
