package main

import (
	"bytes"
	"encoding/pem"
	"io"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

const (
	// imageUser is numeric, so that the kubelet can verify runAsNonRoot in pods that set no runAsUser.
	imageUser = "65532:65532"
	// rootsFile is the first place where crypto/x509 looks on Linux.
	rootsFile = "etc/ssl/certs/ca-certificates.crt"
)

// publicRoots returns Mozilla's root CAs in PEM, as pinned by go.mod. It does not read the build host's trust store,
// which may hold private CAs. Roots that Mozilla trusts only up to a date are left out: PEM cannot express that limit.
func publicRoots() []byte {
	var roots []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			roots = append(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return roots
}

// baseLayer is shared by all images. It has no time zone files: programs that need them embed time/tzdata, which
// internal/archtest enforces.
func baseLayer() (v1.Layer, error) {
	return newLayer(
		entry{name: "etc/", mode: 0o755},
		entry{"etc/group", 0o644, []byte("root:x:0:\nnonroot:x:65532:\n")},
		entry{"etc/passwd", 0o644, []byte("root:x:0:0::/:/sbin/nologin\nnonroot:x:65532:65532::/:/sbin/nologin\n")},
		entry{name: "etc/ssl/", mode: 0o755},
		entry{name: "etc/ssl/certs/", mode: 0o755},
		entry{rootsFile, 0o644, publicRoots()},
		entry{name: "tmp/", mode: 0o1777},
	)
}

func newLayer(entries ...entry) (v1.Layer, error) {
	raw, err := tarGzip(entries...)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(raw)), nil }
	return tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
}

// image returns an OCI image whose entrypoint is the binary, stored as /<program>.
func (r *release) image(p platform, program string, binary []byte) (v1.Image, error) {
	base, err := baseLayer()
	if err != nil {
		return nil, err
	}
	top, err := newLayer(entry{program, 0o755, binary})
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.ConfigFile(image, &v1.ConfigFile{
		OS: p.os, Architecture: p.arch, Created: v1.Time{Time: r.created}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			Entrypoint: []string{"/" + program}, User: imageUser, WorkingDir: "/", Env: []string{"PATH=/"},
			Labels: r.labels(program),
		},
	})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(image, base, top)
}

func (r *release) labels(program string) map[string]string {
	labels := map[string]string{"org.opencontainers.image.title": program, "org.opencontainers.image.version": r.version}
	if r.commit != "" {
		labels["org.opencontainers.image.revision"] = r.commit
	}
	return labels
}
