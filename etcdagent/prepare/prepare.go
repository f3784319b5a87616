// Package prepare restores a backup into scratch space, and serves the result to the seed and the operator.
package prepare

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Options configure Run.
type Options = agentapi.PrepareOptions

type preparer struct {
	options Options
	log     *slog.Logger
	path    string
	upload  *upload // nil unless options.AwaitUpload is set

	mu     sync.Mutex
	result restore.Result
	bundle []byte
}

// Run restores the backup, and then serves the result until the context ends. A drill, or a run without a listener,
// returns right after the restore.
func Run(ctx context.Context, o Options, log *slog.Logger) (restore.Result, error) {
	if o.ScratchDir == "" {
		dir, err := os.MkdirTemp("", "etcd-prepare-")
		if err != nil {
			return restore.Result{}, err
		}
		defer os.RemoveAll(dir)
		o.ScratchDir = dir
	}
	// A fixed name, so that a restarted container reuses the space.
	p := &preparer{options: o, log: log, path: filepath.Join(o.ScratchDir, "restored.db")}
	defer writeback.RemoveAll(p.path)
	if o.AwaitUpload {
		p.upload = newUpload(o.ScratchDir)
	}
	err := server.Run(ctx, o.Server, p.routes(), prometheus.NewRegistry(), func(ctx context.Context) error {
		if err := p.prepare(ctx); err != nil || o.Drill || o.Server.Listen == "" {
			return err
		}
		<-ctx.Done()
		return nil
	})
	result, _ := p.state()
	return result, err
}

func (p *preparer) prepare(ctx context.Context) error {
	o := p.options
	backup, err := p.open(ctx)
	if err != nil {
		return err
	}
	request := restore.Request{
		Revision: o.Revision, Time: o.Time, Owner: o.Owner, Cluster: o.Cluster, AllowForeign: o.AllowForeign,
		Progress: func(step string) {
			p.log.Info(step)
			p.setState(restore.Result{Progress: step}, nil)
		},
	}
	if o.Drill && backup.HasOnlyPublicKey() {
		result, err := backup.VerifyChecksums(ctx, request)
		p.setState(result, nil)
		return err
	}
	return p.restore(ctx, backup, request)
}

func (p *preparer) restore(ctx context.Context, backup *restore.Backup, request restore.Request) error {
	o := p.options
	bundle, result, err := backup.Bundle(ctx, request)
	if p.upload != nil {
		bundle = p.upload.bundle
		defer writeback.RemoveAll(p.upload.dir)
	}
	switch {
	case err != nil:
		return err
	case o.CredentialsOnly && bundle == nil:
		return agentapi.Refuse(agentapi.ReasonMissingBundle, "the backup has no credentials; they are stored only with encryption")
	case !o.CredentialsOnly:
		if result, err = p.restoreData(ctx, backup, request, result.Moved); err != nil {
			return err
		}
	}
	result.Done, result.HasBundle = true, bundle != nil
	var tenant struct {
		KubernetesVersion string `json:"kubernetesVersion"`
		ServiceCIDRs      string `json:"serviceCIDRs"`
	}
	if json.Unmarshal(bundle, &tenant) == nil { // The controller that installs the bundle validates it.
		result.KubernetesVersion, result.ServiceCIDRs = tenant.KubernetesVersion, tenant.ServiceCIDRs
	}
	p.log.Info("verified the backup", "revision", result.Revision, "hash", result.Hash)
	p.setState(result, bundle)
	return nil
}

// open opens the backup. With AwaitUpload, it instead waits for an uploaded snapshot and opens that.
func (p *preparer) open(ctx context.Context) (*restore.Backup, error) {
	if p.upload == nil {
		return restore.Open(p.options.Storage)
	}
	p.setState(restore.Result{Progress: agentapi.AwaitingUpload}, nil)
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-p.upload.complete:
	}
	p.setState(restore.Result{Progress: "verifying the upload"}, nil)
	return restore.Open(agentapi.Storage{Dir: p.upload.dir})
}

func (p *preparer) restoreData(
	ctx context.Context, backup *restore.Backup, request restore.Request, moved agentapi.Move,
) (restore.Result, error) {
	if err := moved.Check(request.Revision, request.Time); err != nil && !p.options.AllowMoved {
		return restore.Result{}, err
	}
	result, err := backup.Restore(ctx, request, p.path)
	result.Moved = moved
	if err == nil && p.options.Drill && !p.options.CompareSince.IsZero() {
		err = p.compareSnapshots(ctx)
	}
	return result, err
}

func (p *preparer) setState(result restore.Result, bundle []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.result, p.bundle = result, bundle
}

func (p *preparer) state() (restore.Result, []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.result, p.bundle
}

func (p *preparer) routes() http.Handler {
	mux := http.NewServeMux()
	if p.upload != nil {
		mux.HandleFunc("PUT "+agentapi.BundlePath, p.upload.accept(p.upload.storeBundle))
		mux.HandleFunc("PUT "+agentapi.UploadPath, p.upload.accept(p.upload.storeSnapshot))
	}
	mux.HandleFunc("GET "+agentapi.ResultPath, func(w http.ResponseWriter, _ *http.Request) {
		result, _ := p.state()
		server.WriteJSON(w, result)
	})
	mux.HandleFunc("GET "+agentapi.BundlePath, func(w http.ResponseWriter, _ *http.Request) {
		_, bundle := p.state()
		if bundle == nil {
			http.Error(w, "there is no credentials bundle", http.StatusNotFound)
			return
		}
		_, _ = w.Write(bundle) // It fails only if the client has gone.
	})
	mux.HandleFunc("GET "+agentapi.SnapshotPath, func(w http.ResponseWriter, r *http.Request) {
		if result, _ := p.state(); result.SizeBytes == 0 {
			http.Error(w, "there is no restored database", http.StatusNotFound)
			return
		}
		http.ServeFile(w, r, p.path)
	})
	return mux
}
