package profile

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/recommender/model"
)

// checkpointState tracks a profile's WorkloadProfileCheckpoint.
type checkpointState struct {
	resourceVersion string    // empty if the next save must create the object
	samples         int64     // number of samples in the stored object
	saved           time.Time // zero if never saved
	retries         int       // failed attempts at the final save before a shard handover
	fault           fault     // the last read or write error
	damage          string    // names the backup of a damaged checkpoint; reported until the process restarts
	checked         time.Time // when forgetIfDeleted last read the object
	readOnly        bool      // the object must not be overwritten
}

// pageSize is the limit of uncached list requests.
const pageSize = 200

// restore loads the checkpoints of the wanted profiles. It must run before any save, or an empty history could replace
// a saved one.
func (r *Recommender) restore(ctx context.Context, wanted func(profile types.UID) bool) error {
	next := ""
	for {
		r.heartbeat()
		var list v1alpha1.WorkloadProfileCheckpointList
		if err := r.Live.List(ctx, &list, client.Limit(pageSize), client.Continue(next)); err != nil {
			return fmt.Errorf("reading checkpoints: %w", err)
		}
		for i := range list.Items {
			if uid := profileOf(&list.Items[i]); uid != "" && wanted(uid) {
				r.histories[uid] = r.decodeCheckpoint(ctx, &list.Items[i])
			}
		}
		next = list.Continue
		if next == "" {
			return nil
		}
	}
}

// profileOf returns the UID of the profile that owns a checkpoint, or "".
func profileOf(c *v1alpha1.WorkloadProfileCheckpoint) types.UID {
	for _, o := range c.OwnerReferences {
		if o.Kind == "WorkloadProfile" && o.Name == c.Name && strings.HasPrefix(o.APIVersion, v1alpha1.GroupVersion.Group+"/") {
			return o.UID
		}
	}
	return ""
}

// decodeCheckpoint returns the stored history. It backs up a checkpoint that it cannot decode completely.
func (r *Recommender) decodeCheckpoint(ctx context.Context, c *v1alpha1.WorkloadProfileCheckpoint) *history {
	h := newHistory()
	h.checkpoint = checkpointState{resourceVersion: c.ResourceVersion, samples: c.Spec.Samples, saved: c.Spec.Saved.Time}
	var decodeErr error
	for _, saved := range c.Spec.Containers {
		container, err := model.Restore(saved.State)
		if err != nil {
			decodeErr = errors.Join(decodeErr, fmt.Errorf("container %s: %w", saved.Name, err))
			continue
		}
		h.containers[saved.Name] = container
		h.lastSample = timeutil.Later(h.lastSample, time.Unix(max(container.Usage(model.CPU).End(), container.Usage(model.Memory).End()), 0))
	}
	if decodeErr != nil {
		r.preserveUnreadable(ctx, &h.checkpoint, c, decodeErr)
	}
	return h
}

// preserveUnreadable keeps a checkpoint that cannot be decoded from being overwritten until it has a backup. One in a
// newer format is never overwritten.
func (r *Recommender) preserveUnreadable(
	ctx context.Context, c *checkpointState, stored *v1alpha1.WorkloadProfileCheckpoint, decodeErr error,
) {
	c.samples = 0
	backupName, err := r.backUpCheckpoint(ctx, stored)
	switch {
	case errors.Is(decodeErr, model.ErrNewer):
		c.readOnly = true
		c.fault = fault{"NewerCheckpoint", fmt.Sprintf(
			"%v; run that version, or delete the WorkloadProfileCheckpoint to reset the history", decodeErr)}
	case err != nil:
		c.resourceVersion = "" // The next save conflicts, which retries the backup.
		c.fault = fault{"NotSaved", fmt.Sprintf("%v; failed to back up the checkpoint: %v", decodeErr, err)}
	default:
		c.damage = fmt.Sprintf("%v; the checkpoint was backed up as %s, and that container's stored history is not used",
			decodeErr, backupName)
	}
}

// backUpCheckpoint copies a checkpoint and returns the name of the copy.
func (r *Recommender) backUpCheckpoint(ctx context.Context, c *v1alpha1.WorkloadProfileCheckpoint) (string, error) {
	copied := &v1alpha1.WorkloadProfileCheckpoint{
		Name: fmt.Sprintf("%s.damaged-%s", c.Name, c.ResourceVersion), Namespace: c.Namespace, Labels: c.Labels,
		OwnerReferences: c.OwnerReferences,
		Spec:            c.Spec,
	}
	return copied.Name, client.IgnoreAlreadyExists(r.Client.Create(ctx, copied, client.FieldOwner(Owner)))
}

// save writes the checkpoint, unless the stored one has more samples. Errors are recorded in h.checkpoint.fault.
func (r *Recommender) save(ctx context.Context, p *v1alpha1.WorkloadProfile, h *history) {
	now := r.Clock.Now()
	c := &h.checkpoint
	r.forgetIfDeleted(ctx, p, h)
	if c.readOnly || h.samples() == 0 && h.unsavedKills == 0 {
		return
	}
	if h.samples() < c.samples {
		c.fault = fault{"LessHistory", fmt.Sprintf("not overwriting the WorkloadProfileCheckpoint: it has %d samples, "+
			"but only %d are in memory; delete it if it is wrong", c.samples, h.samples())}
		return
	}
	o := checkpointOf(p, h, now)
	err := r.writeCheckpoint(ctx, o, c.resourceVersion)
	saves.WithLabelValues(resultOf(err)).Inc()
	switch {
	case err == nil:
		c.resourceVersion, c.samples, c.saved, h.unsavedKills = o.ResourceVersion, o.Spec.Samples, now, 0
		c.fault = fault{}
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err), apierrors.IsNotFound(err):
		r.resolveConflict(ctx, p, h, err)
	default:
		c.fault = fault{"NotSaved", fmt.Sprintf("failed to save the checkpoint: %v", err)}
	}
}

// forgetIfDeleted lets saving resume once a user has deleted a checkpoint that must not be overwritten.
func (r *Recommender) forgetIfDeleted(ctx context.Context, p *v1alpha1.WorkloadProfile, h *history) {
	c := &h.checkpoint
	blocked := c.readOnly || h.samples() < c.samples
	if !blocked || r.Clock.Since(c.checked) < jitter(p.UID, r.writeInterval(r.Options.Save)) {
		return
	}
	c.checked = r.Clock.Now()
	if apierrors.IsNotFound(r.Live.Get(ctx, client.ObjectKeyFromObject(p), &v1alpha1.WorkloadProfileCheckpoint{})) {
		*c = checkpointState{}
	}
}

func resultOf(err error) string {
	if err != nil {
		return "failed"
	}
	return "saved"
}

func (r *Recommender) writeCheckpoint(ctx context.Context, o *v1alpha1.WorkloadProfileCheckpoint, version string) error {
	if version == "" {
		return r.Client.Create(ctx, o, client.FieldOwner(Owner))
	}
	o.ResourceVersion = version
	return r.Client.Update(ctx, o, client.FieldOwner(Owner))
}

// resolveConflict reads the stored checkpoint after a conflicting write, so that the next save can succeed.
func (r *Recommender) resolveConflict(ctx context.Context, p *v1alpha1.WorkloadProfile, h *history, writeErr error) {
	c := &h.checkpoint
	var stored v1alpha1.WorkloadProfileCheckpoint
	err := r.Live.Get(ctx, client.ObjectKeyFromObject(p), &stored)
	switch {
	case apierrors.IsNotFound(err): // The next save creates it again.
		c.resourceVersion, c.samples = "", 0
		c.fault = fault{"NotSaved", fmt.Sprintf("failed to save the checkpoint: %v", writeErr)}
	case err != nil:
		c.fault = fault{"NotSaved", fmt.Sprintf("failed to save the checkpoint: %v", err)}
	case profileOf(&stored) != p.UID:
		c.fault = fault{"ForeignCheckpoint", fmt.Sprintf(
			"WorkloadProfileCheckpoint %s is not owned by this profile; delete or rename it", p.Name)}
	default:
		c.resourceVersion, c.samples = stored.ResourceVersion, stored.Spec.Samples
		c.fault = fault{"NotSaved", "the checkpoint was modified by another client"}
		if err := h.mergeFloors(&stored); err != nil {
			r.preserveUnreadable(ctx, c, &stored, err)
		}
	}
}

// mergeFloors adopts the OOM floors that another leader has saved. It returns the decoding errors.
func (h *history) mergeFloors(stored *v1alpha1.WorkloadProfileCheckpoint) error {
	var decodeErr error
	for _, saved := range stored.Spec.Containers {
		c, err := model.Restore(saved.State)
		if err != nil {
			decodeErr = errors.Join(decodeErr, fmt.Errorf("container %s: %w", saved.Name, err))
			continue
		}
		h.container(saved.Name).MergeFloor(c.Floor())
	}
	return decodeErr
}

func checkpointOf(p *v1alpha1.WorkloadProfile, h *history, now time.Time) *v1alpha1.WorkloadProfileCheckpoint {
	o := &v1alpha1.WorkloadProfileCheckpoint{
		Name: p.Name, Namespace: p.Namespace, Labels: map[string]string{managedBy: Owner},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: v1alpha1.GroupVersion.String(), Kind: "WorkloadProfile", Name: p.Name, UID: p.UID}},
		Spec:            v1alpha1.WorkloadProfileCheckpointSpec{Saved: metav1.NewTime(now), Samples: h.samples()},
	}
	for _, name := range h.names() {
		o.Spec.Containers = append(o.Spec.Containers, v1alpha1.ContainerCheckpoint{Name: name, State: h.containers[name].Save()})
	}
	return o
}
