package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

const (
	connectTimeout = 10 * time.Second
	// quietPeriod is longer than the interval at which an API server renews its own Lease.
	quietPeriod = 12 * time.Second
)

// etcdSource is the running etcd of a kubeadm cluster.
type etcdSource struct{ endpoint, caFile, certFile, keyFile string }

func (e *etcdSource) register(f *pflag.FlagSet) {
	f.StringVar(&e.endpoint, "etcd-endpoint", "", "URL of a member of the running etcd, instead of --snapshot.")
	f.StringVar(&e.caFile, "etcd-cacert", "", "CA of that etcd. Defaults to etcd/ca.crt in --pki.")
	f.StringVar(&e.certFile, "etcd-cert", "", "Client certificate for that etcd. Defaults to apiserver-etcd-client.crt in --pki.")
	f.StringVar(&e.keyFile, "etcd-key", "", "Key of that certificate. Defaults to apiserver-etcd-client.key in --pki.")
}

func (e *etcdSource) connect(ctx context.Context, pkiDir string) (*clientv3.Client, error) {
	ca, caErr := os.ReadFile(cmp.Or(e.caFile, filepath.Join(pkiDir, "etcd", "ca.crt")))
	cert, certErr := os.ReadFile(cmp.Or(e.certFile, filepath.Join(pkiDir, "apiserver-etcd-client.crt")))
	key, keyErr := os.ReadFile(cmp.Or(e.keyFile, filepath.Join(pkiDir, "apiserver-etcd-client.key")))
	if err := cmp.Or(caErr, certErr, keyErr); err != nil {
		return nil, fmt.Errorf("reading the credentials for etcd: %w", err)
	}
	return etcdaccess.Connect(etcdaccess.Credentials{CA: ca, Cert: cert, Key: key}, []string{e.endpoint}, etcdaccess.WithContext(ctx))
}

// save writes a snapshot of etcd to file. If watch is set, it then checks that the cluster is no longer being written:
// it returns the first key that was written during or shortly after the snapshot, or "" if there is none.
func (e *etcdSource) save(ctx context.Context, pkiDir, file string, watch bool) (writtenKey string, _ error) {
	etcd, err := e.connect(ctx, pkiDir)
	if err != nil {
		return "", err
	}
	defer etcd.Close()
	readCtx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	// After a linearizable read, the member has every acknowledged write.
	current, err := etcd.Get(readCtx, "health")
	if err != nil {
		return "", fmt.Errorf("etcd at %s does not answer, has no quorum or refuses the certificate: %w", e.endpoint, err)
	}
	if err := saveSnapshot(ctx, etcd, file); err != nil || !watch {
		return "", err
	}
	return firstWrite(ctx, etcd, current.Header.Revision+1)
}

func saveSnapshot(ctx context.Context, etcd *clientv3.Client, file string) error {
	out, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	in, err := etcd.Snapshot(ctx)
	if err == nil {
		defer in.Close()
		_, err = io.Copy(out, in)
	}
	if err = errors.Join(err, out.Sync(), out.Close()); err != nil {
		return fmt.Errorf("saving a snapshot of etcd: %w", err)
	}
	return nil
}

// firstWrite returns the first key written since the revision from, or "" if there is none within quietPeriod. It
// ignores deletions, because Events expire even when no client is running.
func firstWrite(ctx context.Context, etcd *clientv3.Client, from int64) (key string, _ error) {
	watchCtx, cancel := context.WithTimeout(ctx, quietPeriod)
	defer cancel()
	for response := range etcd.Watch(watchCtx, "/registry/", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithFilterDelete()) {
		if len(response.Events) > 0 {
			return string(response.Events[0].Kv.Key), nil
		}
		if err := response.Err(); err != nil && watchCtx.Err() == nil {
			return "", fmt.Errorf("watching etcd for writes: %w", err)
		}
	}
	return "", ctx.Err()
}
