package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// servers are the programs that run in a cluster.
var servers = []string{
	"master-operator", "workload-recommender", "cluster-scaler", "kvass", "etcd-agent", "api-gateway", "etcd-gateway", "console",
}

// pushImages builds everything before the first push, so that a compile error does not publish half a release.
// Credentials come from Docker's configuration, including its credential helpers.
func (r *release) pushImages(ctx context.Context, insecure bool) error {
	tags, err := r.writableTags(insecure)
	if err != nil {
		return err
	}
	indexes, err := r.buildIndexes(ctx)
	if err != nil {
		return err
	}
	for _, program := range servers {
		index := indexes[program]
		err := remote.WriteIndex(tags[program], index, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain))
		if err != nil {
			return fmt.Errorf("pushing %s: %w", r.imageName(program), err)
		}
		digest, err := index.Digest()
		if err != nil {
			return err
		}
		fmt.Fprintf(r.log, "pushed %s@%s\n", r.imageName(program), digest)
	}
	return nil
}

// writableTags returns each program's tag. It checks access now, because compiling takes minutes.
func (r *release) writableTags(insecure bool) (map[string]name.Tag, error) {
	if r.registry == "" {
		return nil, errors.New("REGISTRY is required, as in: make images REGISTRY=" + exampleRegistry)
	}
	var options []name.Option
	if insecure {
		options = append(options, name.Insecure)
	}
	tags := map[string]name.Tag{}
	for _, program := range servers {
		tag, err := name.NewTag(r.imageName(program), options...)
		if err != nil {
			return nil, err
		}
		if err := remote.CheckPushPermission(tag, authn.DefaultKeychain, remote.DefaultTransport); err != nil {
			return nil, fmt.Errorf("cannot push to %s: %w\ncheck the address and your credentials (docker login %s); "+
				"a registry without TLS needs ARGS=--insecure", tag.Context(), err, tag.RegistryStr())
		}
		tags[program] = tag
	}
	return tags, nil
}

// buildIndexes returns, by program, an OCI index with one image for each platform.
func (r *release) buildIndexes(ctx context.Context) (map[string]v1.ImageIndex, error) {
	indexes := map[string]v1.ImageIndex{}
	for _, program := range servers {
		indexes[program] = empty.Index
	}
	for _, p := range r.platforms {
		binaries, err := r.compile(ctx, p, servers...)
		if err != nil {
			return nil, err
		}
		for _, program := range servers {
			if indexes[program], err = r.appendImage(indexes[program], p, program, binaries[program]); err != nil {
				return nil, fmt.Errorf("assembling the image of %s for %s: %w", program, p, err)
			}
		}
	}
	return indexes, nil
}

func (r *release) appendImage(index v1.ImageIndex, p platform, program string, binary []byte) (v1.ImageIndex, error) {
	image, err := r.image(p, program, binary)
	if err != nil {
		return nil, err
	}
	descriptor := v1.Descriptor{Platform: &v1.Platform{OS: p.os, Architecture: p.arch}}
	return mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: descriptor}), nil
}
