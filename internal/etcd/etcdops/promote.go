package etcdops

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// GetMirror reads an EtcdMirror.
func GetMirror(ctx context.Context, c client.Reader, key client.ObjectKey) (*v1alpha1.EtcdMirror, error) {
	m := &v1alpha1.EtcdMirror{}
	switch err := c.Get(ctx, key, m); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("there is no EtcdMirror %s in namespace %s; list them with kubectl get etcdmirrors -A", key.Name, key.Namespace)
	case err != nil:
		return nil, fmt.Errorf("reading EtcdMirror %s: %w", key, err)
	}
	return m, nil
}

// CheckPromotable returns an error if a promotion would not start now, since a pending request could fire days later.
func CheckPromotable(m *v1alpha1.EtcdMirror, force bool) error {
	c := apimeta.FindStatusCondition(m.Status.Conditions, v1alpha1.PromotableCondition)
	switch {
	case c == nil || m.Status.Phase == v1alpha1.MirrorPreflight:
		return fmt.Errorf("EtcdMirror %s has not started, so there is nothing to promote; see its Ready condition", m.Name)
	case c.Reason == v1alpha1.NoCopyReason:
		return fmt.Errorf("EtcdMirror %s has nothing to promote: %s", m.Name, render.Sanitize(c.Message))
	case m.Status.Phase == v1alpha1.MirrorMirroring && c.Status != metav1.ConditionTrue && !force:
		return fmt.Errorf("EtcdMirror %s is not promotable: %s; pass --force to accept that", m.Name, render.Sanitize(c.Message))
	}
	return nil
}

// RequestPromotion sets spec.promote. It never withdraws an earlier force.
func RequestPromotion(ctx context.Context, c client.Client, m *v1alpha1.EtcdMirror, force bool) error {
	force = force || m.Spec.Promote != nil && m.Spec.Promote.Force
	patch := fmt.Appendf(nil, `{"metadata": {"uid": %q}, "spec": {"promote": {"force": %t}}}`, m.UID, force)
	if err := c.Patch(ctx, m, client.RawPatch(types.MergePatchType, patch)); err != nil {
		return fmt.Errorf("requesting the promotion of EtcdMirror %s: %w", m.Name, err)
	}
	return nil
}

// AwaitPromotion waits until the target is ready for clients.
func AwaitPromotion(ctx context.Context, c client.Reader, m *v1alpha1.EtcdMirror, progress Progress) (*v1alpha1.EtcdMirror, error) {
	name := "EtcdMirror " + m.Name
	return await(ctx, c, m, name, progress, func(m *v1alpha1.EtcdMirror) (bool, error) {
		if cause := stalledMessage(m); cause != "" {
			return false, fmt.Errorf("%s is stalled, and is promoted once that ends: %s", name, cause)
		}
		return m.Status.Phase == v1alpha1.MirrorPromoted, nil
	})
}
