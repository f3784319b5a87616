package remote

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/Masterminds/semver/v3"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/registry"
	orasremote "oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"
)

const chartLayer = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"

// pullOCI uses Docker's credentials, and plain HTTP for a registry on the loopback interface.
func pullOCI(ctx context.Context, address, version string, archivePath func(version string) string) error {
	repository, err := orasremote.NewRepository(address)
	if err != nil {
		return err
	}
	host := (&url.URL{Host: repository.Reference.Registry}).Hostname()
	repository.PlainHTTP = host == "localhost" || net.ParseIP(host).IsLoopback()
	if store, err := credentials.NewStoreFromDocker(credentials.StoreOptions{}); err == nil {
		repository.Client = &auth.Client{Cache: auth.NewCache(), Credential: credentials.Credential(store)}
	}
	if version, err = resolveTag(ctx, repository, version); err != nil {
		return err
	}
	archive, err := fetchChartLayer(ctx, repository, strings.ReplaceAll(version, "+", "_")) // OCI tags cannot contain "+".
	if err != nil {
		return fmt.Errorf("pulling %s:%s: %w", address, version, err)
	}
	return save(archivePath(version), bytes.NewReader(archive))
}

// resolveTag returns the highest version in a range. Anything else is a tag or digest already.
func resolveTag(ctx context.Context, repository *orasremote.Repository, version string) (string, error) {
	_, rangeErr := semver.NewConstraint(version)
	if _, exactErr := semver.StrictNewVersion(strings.TrimPrefix(version, "v")); rangeErr != nil || exactErr == nil {
		return version, nil
	}
	tags, err := registry.Tags(ctx, repository)
	if err != nil {
		return "", err
	}
	for i := range tags {
		tags[i] = strings.ReplaceAll(tags[i], "_", "+")
	}
	if best := bestMatchingVersion(tags, version); best != "" {
		return best, nil
	}
	return "", fmt.Errorf("%s has no version %s", repository.Reference, version)
}

func fetchChartLayer(ctx context.Context, repository *orasremote.Repository, reference string) ([]byte, error) {
	descriptor, reader, err := repository.FetchReference(ctx, reference)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	var manifest ocispec.Manifest
	text, err := content.ReadAll(reader, descriptor)
	if err == nil {
		err = json.Unmarshal(text, &manifest)
	}
	if err != nil {
		return nil, err
	}
	for _, layer := range manifest.Layers {
		if layer.MediaType == chartLayer && layer.Size <= maxDownload {
			return content.FetchAll(ctx, repository, layer)
		}
	}
	return nil, fmt.Errorf("it is not a Helm chart of at most %d MiB", maxDownload>>20)
}
