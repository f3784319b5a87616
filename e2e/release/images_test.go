package main

import (
	"archive/tar"
	"bytes"
	"crypto/x509"
	"debug/elf"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

const hostPlatform = runtime.GOOS + "/" + runtime.GOARCH

// TestMain builds the binaries with the tags of the test itself, so that they come from the build cache.
func TestMain(m *testing.M) {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			if setting.Key == "-tags" {
				buildTags = setting.Value
			}
		}
	}
	m.Run()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func execute(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	root := rootCommand()
	root.SetArgs(args)
	root.SetOut(&out)
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

// privateRegistry starts a registry that requires a login, and returns its address. Docker's configuration is empty.
func privateRegistry(t *testing.T) string {
	t.Helper()
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "pusher" || password != "test" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	writeFile(t, filepath.Join(os.Getenv("DOCKER_CONFIG"), "config.json"), []byte("{}"))
	return server.Listener.Addr().String()
}

func configureCredentialHelper(t *testing.T, host string) {
	t.Helper()
	dir := os.Getenv("DOCKER_CONFIG")
	writeFile(t, filepath.Join(dir, "config.json"), fmt.Appendf(nil, `{"credHelpers": {%q: "test"}}`, host))
	writeFile(t, filepath.Join(dir, "docker-credential-test"), []byte("#!/bin/sh\necho '{\"Username\": \"pusher\", \"Secret\": \"test\"}'\n"))
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func writeFile(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := os.WriteFile(path, data, 0o755); err != nil {
		t.Fatal(err)
	}
}

func imageFiles(image v1.Image) map[string][]byte {
	content := mutate.Extract(image)
	defer content.Close()
	files := map[string][]byte{}
	for r := tar.NewReader(content); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		files["/"+must(header, err).Name] = must(io.ReadAll(r))
	}
}

func TestImagesArePushedWithACredentialHelperAndRun(t *testing.T) {
	host := privateRegistry(t)
	configureCredentialHelper(t, host)
	out, err := execute(t, "images", "--registry", host+"/team/", "--version", "v1.2.3-rc.1", "--platforms", hostPlatform)
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{
		"master-operator", "workload-recommender", "cluster-scaler", "kvass", "etcd-agent", "api-gateway", "etcd-gateway",
		"console",
	} {
		tag := must(name.NewTag(host + "/team/" + program + ":v1.2.3-rc.1"))
		auth := remote.WithAuthFromKeychain(authn.DefaultKeychain)
		index := must(remote.Index(tag, auth))
		if want := fmt.Sprintf("pushed %s@%s\n", tag, must(index.Digest())); !strings.Contains(out, want) {
			t.Errorf("output lacks %q:\n%s", want, out)
		}
		image := must(remote.Image(tag, auth, remote.WithPlatform(*must(v1.ParsePlatform(hostPlatform)))))
		config, files := must(image.ConfigFile()).Config, imageFiles(image)
		if config.User != "65532:65532" {
			t.Errorf("%s runs as %q", program, config.User)
		}
		checkRoots(t, files["/etc/ssl/certs/ca-certificates.crt"])
		checkBinary(t, program, files[config.Entrypoint[0]])
	}
}

func checkRoots(t *testing.T, bundle []byte) {
	t.Helper()
	var names []string
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		names = append(names, must(x509.ParseCertificate(block.Bytes)).Subject.CommonName)
	}
	for _, want := range []string{"ISRG Root X1", "Amazon Root CA 1", "DigiCert Global Root G2", "GTS Root R1"} {
		if !slices.Contains(names, want) {
			t.Errorf("%s is not among the %d roots", want, len(names))
		}
	}
}

func checkBinary(t *testing.T, program string, binary []byte) {
	t.Helper()
	for _, segment := range must(elf.NewFile(bytes.NewReader(binary))).Progs {
		if segment.Type == elf.PT_INTERP {
			t.Errorf("%s needs a dynamic linker, which the image does not have", program)
		}
	}
	if program == "cluster-scaler" && !bytes.Contains(binary, []byte("Pacific/Chatham")) {
		t.Error("cluster-scaler does not embed time zone data")
	}
	path := filepath.Join(t.TempDir(), program)
	writeFile(t, path, binary)
	out, err := exec.CommandContext(t.Context(), path, "--version").Output()
	if want := program + " version v1.2.3-rc.1 ("; err != nil || !strings.HasPrefix(string(out), want) {
		t.Errorf("%s --version: %q, %v; want prefix %q", program, out, err, want)
	}
}

// The binaries are placeholders, because cross-compiling takes minutes.
func TestDefaultIndexHasBothPlatformsAndIsReproducible(t *testing.T) {
	build := func() (index v1.ImageIndex) {
		r := must(newRelease(t.Context(), flags{}, imagePlatforms, io.Discard))
		index = empty.Index
		for _, p := range r.platforms {
			index = must(r.appendImage(index, p, "kvass", []byte(p.String())))
		}
		return index
	}
	host := privateRegistry(t)
	configureCredentialHelper(t, host)
	tag, auth := must(name.NewTag(host+"/kvass:1.0.0")), remote.WithAuthFromKeychain(authn.DefaultKeychain)
	if err := remote.WriteIndex(tag, build(), auth); err != nil {
		t.Fatal(err)
	}
	pulled := must(remote.Index(tag, auth))
	if err := validate.Index(pulled); err != nil {
		t.Error(err)
	}
	if a, b := must(pulled.Digest()), must(build().Digest()); a != b {
		t.Errorf("digests differ: %s, %s", a, b)
	}
	for _, p := range []string{"linux/amd64", "linux/arm64"} {
		image := must(remote.Image(tag, auth, remote.WithPlatform(*must(v1.ParsePlatform(p)))))
		if config, binary := must(image.ConfigFile()).Platform().String(), string(imageFiles(image)["/kvass"]); config != p || binary != p {
			t.Errorf("the image for %s has the configuration of %s and the binary of %s", p, config, binary)
		}
	}
}

func TestBadInputFailsBeforeCompiling(t *testing.T) {
	host := privateRegistry(t)
	for _, c := range []struct{ args, want string }{
		{"images --registry=", "REGISTRY is required"},
		{"images --registry=" + host, "401 Unauthorized"},
		{"images --registry=http://" + host, "leave out the URL scheme"},
		{"images --registry=" + host + "/Team", "invalid REGISTRY"},
		{"images --registry=" + host + "/team:1.0", "invalid REGISTRY"},
		{"images --registry=" + host + " --platforms=darwin/arm64", "choose from linux/amd64,linux/arm64"},
		{"image-archive --platforms=linux/amd64,linux/arm64", "holds one platform"},
		{"image-archive --out=", "is a directory"},
		{"package --registry=team", "must start with a host name"},
		{"package --version=latest", "semantic version"},
		{"package --version=1.2", "semantic version"},
		{"package --version=1.2.3+build", "image tag"},
		{"package --platforms=,", "invalid PLATFORMS"},
		{"package --out=", "--out is empty"},
	} {
		out, err := execute(t, strings.Fields(c.args)...)
		if err == nil || !strings.Contains(err.Error(), c.want) || out != "" {
			t.Errorf("%s: output %q, error %v; want only an error with %q", c.args, out, err, c.want)
		}
	}
}

func TestImageArchiveHasTheChartsNames(t *testing.T) {
	r := must(newRelease(t.Context(), flags{localRegistry, "1.2.3", "linux/arm64"}, imagePlatforms, io.Discard))
	archive := must(r.imageArchive(map[string][]byte{"kvass": []byte("kvass"), "console": []byte("console")}))
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil }
	for _, program := range []string{"kvass", "console"} {
		want := "localhost/metapilot/" + program + ":1.2.3"
		if !slices.ContainsFunc(must(tarball.LoadManifest(open)), func(d tarball.Descriptor) bool { return d.RepoTags[0] == want }) {
			t.Errorf("no image is named %s", want)
		}
		image := must(tarball.Image(open, new(must(name.NewTag(want)))))
		if arch, binary := must(image.ConfigFile()).Architecture, imageFiles(image)["/"+program]; arch != "arm64" || string(binary) != program {
			t.Errorf("%s is for %s and has the binary %q", want, arch, binary)
		}
	}
}
