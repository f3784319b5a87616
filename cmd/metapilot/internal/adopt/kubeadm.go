package adopt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/format/render"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// readKubeadm reads and checks a kubeadm cluster.
func (a *options) readKubeadm(ctx context.Context, s *source) (err error) {
	s.bundle.Version = tenantbundle.Version
	if s.bundle.Secrets, err = readPKI(a.pkiDir, time.Now()); err != nil {
		return err
	}
	keys, err := a.readEncryptionConfig(s)
	if err != nil {
		return err
	}
	if err := a.readSnapshot(ctx, s); err != nil {
		return err
	}
	data, err := readContent(ctx, s.snapshots[0].path, keys)
	if err != nil {
		return fmt.Errorf("reading the snapshot: %w", err)
	}
	for _, check := range []func(*source, snapshotContent) error{a.checkDecryption, a.checkCAs, a.checkStopped} {
		if err := check(s, data); err != nil {
			return err
		}
	}
	cluster, err := describeCluster(data, servingNames(a.pkiDir))
	if err != nil {
		return err
	}
	return cluster.toManifest(s, a.overrides)
}

func (a *options) readEncryptionConfig(s *source) (keys decrypter, err error) {
	if a.encryptionConfig == "" {
		return nil, nil
	}
	if s.encryptionConfig, err = os.ReadFile(a.encryptionConfig); err != nil {
		return nil, err
	}
	if keys, err = parseEncryptionConfig(s.encryptionConfig); err != nil {
		return nil, fmt.Errorf("%s: %w", a.encryptionConfig, err)
	}
	return keys, nil
}

func (a *options) readSnapshot(ctx context.Context, s *source) error {
	if a.snapshot != "" {
		return s.addSnapshot(ctx, a.snapshot, "")
	}
	s.progress("Saving a snapshot of " + render.Sanitize(a.etcd.endpoint) + ".")
	file := filepath.Join(s.scratchDir, "source.db")
	defer os.Remove(file)
	writtenKey, err := a.etcd.save(ctx, a.pkiDir, file, !a.dryRun && !a.allowRunning)
	switch {
	case err != nil:
		return err
	case writtenKey != "":
		return fmt.Errorf("the source is still being written: %q has just changed; stop all of its API servers", writtenKey)
	}
	return s.addSnapshot(ctx, file, "")
}

func (a *options) checkDecryption(_ *source, data snapshotContent) error {
	if len(data.unreadable) == 0 {
		return nil
	}
	what := fmt.Sprintf("%s, such as %q", render.Count(len(data.unreadable), "object"), slices.Min(slices.Collect(maps.Keys(data.unreadable))))
	if a.encryptionConfig == "" {
		return fmt.Errorf("the source is incomplete: encryption at rest protects %s; pass the API servers' file with --encryption-config", what)
	}
	return fmt.Errorf("the source is incomplete: no key in %s decrypts %s", a.encryptionConfig, what)
}

// checkCAs compares the PKI folder with the CAs that the cluster's API servers have published.
func (a *options) checkCAs(s *source, data snapshotContent) error {
	published, err := data.configMap(authenticationKey)
	if err != nil {
		return err
	}
	if published == nil {
		return errors.New("the snapshot is not that of a Kubernetes cluster's main etcd: it lacks " + authenticationKey)
	}
	fields := map[string]string{tenantplan.CA: "client-ca-file", tenantplan.FrontProxyCA: "requestheader-client-ca-file"}
	for _, name := range kubeadmCAs {
		if !trusts(published[fields[name]], s.bundle.Secrets[name][corev1.TLSCertKey]) {
			return fmt.Errorf("the snapshot and %s are of different clusters: the cluster does not trust %s.crt", a.pkiDir, name)
		}
	}
	return nil
}

func (a *options) checkStopped(s *source, data snapshotContent) error {
	running := data.keysWithPrefix(apiServerPrefix)
	if len(running) == 0 {
		return nil
	}
	cause := fmt.Sprintf("the API server at %q was running when the snapshot was taken", strings.TrimPrefix(running[0], apiServerPrefix))
	if a.dryRun || a.allowRunning {
		s.warn("%s, so it lacks later writes.", cause)
		return nil
	}
	return fmt.Errorf("the source is still being written: %s; stop all API servers and wait 15 seconds before a new snapshot, "+
		"or accept the loss of later writes with --allow-running", cause)
}
