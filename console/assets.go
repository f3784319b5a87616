package console

import (
	"embed"
	"net/http"
	"path"
)

// dist is built from ui by make console-assets. It is committed, so that go install needs no Node.js.
//
//go:embed dist
var dist embed.FS

func assets(w http.ResponseWriter, r *http.Request) {
	http.ServeFileFS(w, r, dist, path.Join("dist", path.Base(r.URL.Path)))
}

// index serves the UI's page for every path outside /api and /assets, because the UI does its own routing.
func index(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, dist, "dist/index.html") }
