// Package seed replaces the data directory of a stopped etcd member with that of a new one-member cluster.
package seed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// RevisionBump is added to the highest known revision, to exceed any revision that was written but never recorded.
const RevisionBump = 1_000_000_000

// maxPlausibleRevision keeps garbage in a damaged database from becoming the new revision.
const maxPlausibleRevision = 1 << 53

type (
	// Options configure Run.
	Options = agentapi.SeedOptions
	// Result describes the new cluster.
	Result = agentapi.Result
)

// Run builds the new data directory beside the old one and then swaps them. It can be killed and repeated.
func Run(ctx context.Context, o Options, log *slog.Logger) (Result, error) {
	if problem := checkOptions(o); problem != "" {
		return Result{}, agentapi.Refuse(agentapi.ReasonInvalidConfig, "%s", problem)
	}
	v := newVolume(o.DataDir, o.RestoreID)
	if o.DryRun {
		return dryRunSurvivor(ctx, v, o.ScratchDir)
	}
	result, err := run(ctx, o, v, log)
	if err != nil {
		return Result{VolumeChanged: v.changed()}, blob.ClassifyNoSpace(err)
	}
	return result, nil
}

func checkOptions(o Options) string {
	switch {
	case !map[string]bool{agentapi.FromPrepare: true, agentapi.FromSurvivor: true, agentapi.FromEmpty: true}[o.From]:
		return "--from must be prepare, survivor or empty"
	case o.DataDir == "":
		return "--data-dir is required"
	case o.DryRun && o.From != agentapi.FromSurvivor:
		return "--dry-run needs --from=survivor"
	case o.DryRun:
		return ""
	case o.RestoreID == "" || o.Name == "":
		return "--restore-id and --name are required"
	}
	if _, err := types.NewURLs([]string{o.PeerURL}); err != nil {
		return fmt.Sprintf("invalid --peer-url: %v", err)
	}
	return ""
}

func run(ctx context.Context, o Options, v volume, log *slog.Logger) (Result, error) {
	if result, done := v.readMarker(v.data); done {
		return v.finish(result)
	}
	if isLocked(datadir.ToBackendFileName(v.data)) {
		return Result{}, agentapi.Refuse(agentapi.ReasonFailed, "etcd is still running on %s; stop it first", v.data)
	}
	result, staged := v.readMarker(v.staging)
	if !staged {
		var err error
		log.Info("building the data directory", "from", o.From)
		if result, err = stage(ctx, o, v); err != nil {
			return Result{}, errors.Join(err, writeback.RemoveAll(v.staging))
		}
	}
	if err := v.swap(); err != nil {
		return Result{}, err
	}
	log.Info("replaced the data directory", "clusterID", result.ClusterID, "revision", result.NewRevision)
	return v.finish(result)
}

// stage builds the complete new data directory in v.staging, and marks it as complete.
func stage(ctx context.Context, o Options, v volume) (result Result, err error) {
	if err := errors.Join(writeback.RemoveAll(v.staging), os.MkdirAll(v.staging, 0o700)); err != nil {
		return Result{}, err
	}
	path := filepath.Join(v.staging, "db")
	switch o.From {
	case agentapi.FromPrepare:
		result, err = download(ctx, o, v, path)
	case agentapi.FromSurvivor:
		result, err = recoverSurvivor(ctx, v, path)
	default:
		if err = v.makeSpace(0); err == nil {
			err = database.Create(path)
		}
	}
	if err != nil {
		return Result{}, err
	}
	// The old database may know a higher revision than the operator does. It is fine if it is lost or unreadable.
	old, _ := database.Revision(datadir.ToBackendFileName(v.data))
	if old > maxPlausibleRevision {
		old = 0
	}
	bumped := max(result.Revision, result.HighestRevision, o.MinRevision, old) + RevisionBump
	result.Done, result.NewRevision = true, bumped
	if result.KeepRevision {
		result.NewRevision, bumped = result.Revision, 0
	}
	if result.ClusterID, err = bootstrap(o, v.staging, path, bumped, result.HasCompactionKey); err != nil {
		return Result{}, err
	}
	return result, v.writeMarker(result)
}

// bootstrap builds a data directory around a database. etcdutl would copy the database, which takes twice the time and
// space. It is therefore run on an empty database, whose membership is then copied into the real one.
func bootstrap(o Options, dir, path string, revision int64, hasCompactionKey bool) (clusterID string, err error) {
	empty, output := filepath.Join(dir, "empty"), filepath.Join(dir, "output")
	if err := database.Create(empty); err != nil {
		return "", err
	}
	initialCluster, token := o.Name+"="+o.PeerURL, "restore-"+o.RestoreID
	err = snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath: empty, SkipHashCheck: true, OutputDataDir: output,
		Name: o.Name, PeerURLs: []string{o.PeerURL}, InitialCluster: initialCluster, InitialClusterToken: token,
	})
	if err != nil {
		return "", err
	}
	template := datadir.ToBackendFileName(output)
	if err := database.Rebase(path, template, revision); err != nil {
		return "", err
	}
	if revision > 0 && !hasCompactionKey {
		if err := database.AddCompactionKey(path, revision, o.Kubernetes); err != nil {
			return "", err
		}
	}
	err = errors.Join(os.Rename(path, template), os.Rename(datadir.ToMemberDir(output), datadir.ToMemberDir(dir)),
		os.Remove(output), os.Remove(empty))
	if err != nil {
		return "", err
	}
	urls, err := types.NewURLsMap(initialCluster)
	if err != nil {
		return "", err
	}
	cluster, err := membership.NewClusterFromURLsMap(zap.NewNop(), token, urls)
	if err != nil {
		return "", err
	}
	return cluster.ID().String(), nil
}
