package seed

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const stallTimeout = 2 * time.Minute

// download copies the database, over TLS, from the prepare agent, which has restored it from a backup.
func download(ctx context.Context, o Options, v volume, path string) (Result, error) {
	client, err := newClient(o)
	if err != nil {
		return Result{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	result, err := client.Result(ctx)
	if err != nil {
		return Result{}, unreachable(err)
	}
	body, err := client.Database(ctx)
	if err != nil {
		return Result{}, unreachable(err)
	}
	defer body.Close()
	if err := v.makeSpace(result.SizeBytes); err != nil {
		return Result{}, err
	}
	if err := save(body, path, result.SizeBytes, cancel); err != nil {
		if _, local := errors.AsType[*fs.PathError](err); !local {
			err = unreachable(err)
		}
		return Result{}, err
	}
	if revision, err := database.Revision(path); err != nil || revision != result.Revision {
		return Result{}, unreachable(errors.Join(errors.New("the database is not the one that was announced"), err))
	}
	return result, nil
}

func newClient(o Options) (*agentapi.Client, error) {
	ca, caErr := mounted.Text(o.TLSDir, agentapi.CAFile)
	cert, certErr := mounted.Text(o.TLSDir, agentapi.CertFile)
	key, keyErr := mounted.Text(o.TLSDir, agentapi.KeyFile)
	client, err := agentapi.NewClient(o.PrepareURL, []byte(ca), []byte(cert), []byte(key))
	if err = errors.Join(caErr, certErr, keyErr, err); err != nil || o.PrepareURL == "" {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"--from=prepare needs --prepare-url, and --tls-dir with ca.crt, tls.crt and tls.key: %v", err)
	}
	return client, nil
}

func unreachable(err error) error {
	return agentapi.Refuse(agentapi.ReasonSourceUnreachable, "cannot download the database from the prepare agent: %v", err)
}

// save writes size bytes to a new file. It calls abort if the body stalls.
func save(body io.Reader, path string, size int64, abort func()) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	stalled := time.AfterFunc(stallTimeout, abort)
	defer stalled.Stop()
	out, buffer := writeback.NewWriter(file), make([]byte, writeback.StepBytes)
	for ; size > 0 && err == nil; size -= writeback.StepBytes {
		stalled.Reset(stallTimeout)
		step := buffer[:min(size, writeback.StepBytes)]
		if _, err = io.ReadFull(body, step); err == nil {
			_, err = out.Write(step)
		}
	}
	return errors.Join(err, file.Close())
}
