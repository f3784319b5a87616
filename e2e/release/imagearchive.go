package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

const (
	// localRegistry is the prefix of images that are loaded into nodes. A node that lacks one does not try a public
	// registry.
	localRegistry = "localhost/metapilot"
	// localPlatform is the platform of a cluster that runs in containers on this machine.
	localPlatform = "linux/" + runtime.GOARCH
)

// writeImageArchive writes all images in the format of docker save, which has one platform for each name.
func (r *release) writeImageArchive(ctx context.Context, file string) error {
	if len(r.platforms) != 1 {
		return errors.New("an archive holds one platform: set PLATFORMS to that of your nodes, such as " + localPlatform)
	}
	if info, err := os.Stat(filepath.Clean(file)); err == nil && info.IsDir() {
		return fmt.Errorf("--out %q is a directory: name the file to write", file)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	binaries, err := r.compile(ctx, r.platforms[0], servers...)
	if err != nil {
		return err
	}
	r.registry = cmp.Or(r.registry, localRegistry)
	archive, err := r.imageArchive(binaries)
	if err != nil {
		return err
	}
	if err := r.writeFile(filepath.Dir(file), filepath.Base(file), archive); err != nil {
		return err
	}
	fmt.Fprintf(r.log, "load it into your nodes, and install the metapilot chart with --set images.repository=%s,images.tag=%s\n",
		r.registry, r.version)
	return nil
}

func (r *release) imageArchive(binaries map[string][]byte) ([]byte, error) {
	images := map[name.Tag]v1.Image{}
	for program, binary := range binaries {
		tag, err := name.NewTag(r.imageName(program))
		if err != nil {
			return nil, err
		}
		images[tag], err = r.image(r.platforms[0], program, binary)
		if err != nil {
			return nil, fmt.Errorf("assembling the image of %s: %w", program, err)
		}
	}
	var archive bytes.Buffer
	err := tarball.MultiWrite(images, &archive)
	return archive.Bytes(), err
}
