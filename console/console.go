// Package console serves a read-only web UI for one or several meta clusters, and the JSON that the UI polls. The JSON
// is private to the UI and may change with it.
package console

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/version"
)

// Console is the handler of the UI and its API.
type Console struct {
	http.Handler
	regions []*region
	auth    authenticator
}

// NewLocal returns a console for one user on loopback. It reads with the credentials of each region's Config, and
// serves only requests that carry the token. Its watches end with the context.
func NewLocal(ctx context.Context, token string, regions ...Region) (*Console, error) {
	if token == "" || len(regions) == 0 {
		return nil, errors.New("a local console needs a token and at least one region")
	}
	c := &Console{auth: runToken(token)}
	for _, options := range regions {
		if slices.ContainsFunc(c.regions, func(r *region) bool { return r.Name == options.Name }) {
			return nil, fmt.Errorf("region %q is given twice", options.Name)
		}
		r, err := newRegion(ctx, options)
		if err != nil {
			return nil, fmt.Errorf("region %s: %w", options.Name, err)
		}
		c.regions = append(c.regions, r)
	}
	c.Handler = secureHeaders(loopbackOnly(c.routes()))
	return c, nil
}

// NewShared returns a console for many viewers. Each request must carry a Kubernetes bearer token, and gets only what
// RBAC allows that token. Its watches end with the context.
func NewShared(ctx context.Context, options Region) (*Console, error) {
	r, err := newRegion(ctx, options)
	if err != nil {
		return nil, err
	}
	c := &Console{regions: []*region{r}, auth: newTokenAuthenticator(options.Config)}
	c.Handler = secureHeaders(c.routes())
	return c, nil
}

func (c *Console) routes() http.Handler {
	mux := http.NewServeMux()
	for path, handle := range map[string]func(*request) (any, error){
		"session":                            session,
		"fleet":                              fleet,
		"tenants/{namespace}/{name}":         tenant,
		"tenants/{namespace}/{name}/history": history,
		"tenants/{namespace}/{name}/clients": clients,
		"records/{namespace}/{name}":         scalingRecord,
		"savings":                            savings,
		"etcd":                               etcdClusters,
		"etcd/{namespace}/{name}":            etcdCluster,
		"etcd/{namespace}/{name}/keys":       etcdKeys,
		"etcd/{namespace}/{name}/value":      etcdValue,
		"savings/unused":                     unusedSavings,
		"nodegroups":                         nodeGroups,
		"nodeoperations":                     nodeOperations,
		"nodeoperations/{namespace}/{name}":  nodeOperation,
		"":                                   func(*request) (any, error) { return nil, notFound("there is no such route") },
	} {
		mux.Handle("GET /api/"+path, c.api(handle))
	}
	mux.HandleFunc("GET /assets/", assets)
	mux.HandleFunc("GET /", index)
	return mux
}

// Serve serves until the context ends.
func (c *Console) Serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{
		Handler: c, ReadHeaderTimeout: 10 * time.Second, WriteTimeout: 2 * requestTimeout, IdleTimeout: time.Minute,
		MaxHeaderBytes: 128 << 10,
	}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

type sessionView struct {
	User    string       `json:"user,omitempty"` // Empty on loopback.
	Version string       `json:"version"`
	Regions []regionView `json:"regions"`
}

type regionView struct {
	Name     string `json:"name"`
	KvassURL string `json:"kvassURL,omitempty"`
}

func session(r *request) (any, error) {
	view := sessionView{Version: version.String()}
	if r.viewer != nil {
		view.User = r.viewer.name
	}
	for _, region := range r.regions {
		view.Regions = append(view.Regions, regionView{region.Name, region.KvassURL})
	}
	return view, nil
}
