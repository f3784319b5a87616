package adopt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/format/render"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	fieldManager = "metapilot-adopt"
	pollInterval = time.Second
	// stallGrace is how long a tenant may stay Stalled after its restore. The condition is set while the tenant waits
	// for its data, and takes some time to clear.
	stallGrace = time.Minute
)

// installer creates a tenant from a source. Every step can resume the work of an interrupted run.
type installer struct {
	*source
	client client.Client
	dial   etcdaccess.Dialer
}

// create creates the TenantCluster after a server-side dry run, or returns the one that an interrupted run created. The
// tenant does not start until its data is restored.
func (in *installer) create(ctx context.Context, dryRun bool) (*v1alpha1.TenantCluster, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := in.client.Get(ctx, in.key, tc); err == nil {
		return tc, in.checkResumable(ctx, tc)
	} else if !apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("reading TenantCluster %s: %w", in.key, err)
	}
	tc, err := in.createObjects(ctx, client.NewDryRunClient(in.client))
	if err == nil {
		err = in.checkCanStart(ctx, tc)
	}
	if err != nil || dryRun {
		return tc, err
	}
	return in.createObjects(ctx, in.client)
}

func (in *installer) createObjects(ctx context.Context, c client.Client) (*v1alpha1.TenantCluster, error) {
	if err := in.createEncryptionSecret(ctx, c); err != nil {
		return nil, err
	}
	created, tc := in.manifest.DeepCopy(), &v1alpha1.TenantCluster{}
	if err := c.Create(ctx, created, client.FieldOwner(fieldManager), client.FieldValidation(metav1.FieldValidationStrict)); err != nil {
		return nil, fmt.Errorf("creating TenantCluster %s: %w", in.key, err)
	}
	return tc, runtime.DefaultUnstructuredConverter.FromUnstructured(created.Object, tc)
}

// createEncryptionSecret stores the source's EncryptionConfiguration in a Secret. The Secret has no owner reference,
// because backups still need its keys after the tenant is deleted.
func (in *installer) createEncryptionSecret(ctx context.Context, c client.Client) error {
	if in.encryptionConfig == nil {
		return nil
	}
	secret := &corev1.Secret{
		Namespace: in.key.Namespace, Name: in.encryptionRef.Name, Labels: map[string]string{v1alpha1.TenantReadableLabel: "true"},
		Data: map[string][]byte{in.encryptionRef.Key: in.encryptionConfig},
	}
	key, existing := client.ObjectKeyFromObject(secret), &corev1.Secret{}
	err := c.Create(ctx, secret, client.FieldOwner(fieldManager))
	if apierrors.IsAlreadyExists(err) {
		err = c.Get(ctx, key, existing)
		if err == nil && !bytes.Equal(existing.Data[in.encryptionRef.Key], in.encryptionConfig) {
			err = errors.New("it exists with other content; delete it if no tenant or backup needs its keys")
		}
	}
	if err != nil {
		return fmt.Errorf("creating Secret %s: %w", key, err)
	}
	return nil
}

// checkResumable returns an error unless the existing tenant has no data yet, or only the data of this source.
func (in *installer) checkResumable(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	errNameTaken := fmt.Errorf("TenantCluster %s exists, and is not an unfinished adoption of this source; choose another name", in.key)
	identity, caDigest := tc.Spec.Identity, keyring.Digest(in.bundle.Secrets[tenantplan.CA][corev1.TLSCertKey])
	if tc.Spec.InitialData != v1alpha1.InitialDataRestore || identity != nil && identity.Credentials[tenantplan.CA] != caDigest {
		return errNameTaken
	}
	if !tc.DeletionTimestamp.IsZero() {
		return fmt.Errorf("TenantCluster %s is being deleted; wait until it is gone", in.key)
	}
	ec := &v1alpha1.EtcdCluster{}
	if err := in.client.Get(ctx, in.key, ec); client.IgnoreNotFound(err) != nil {
		return err
	}
	if ec.Status.Identity != nil && apierrors.IsNotFound(in.client.Get(ctx, restoreKey(ec), &v1alpha1.EtcdRestore{})) {
		return errNameTaken
	}
	in.progress("Continuing with the existing TenantCluster, whose spec is left as it is.")
	return nil
}

// restoreAll restores each snapshot into its etcd, and waits until the tenant is Available.
func (in *installer) restoreAll(ctx context.Context, tc *v1alpha1.TenantCluster) (*v1alpha1.TenantCluster, error) {
	for _, s := range in.snapshots {
		if err := in.restore(ctx, s); errors.Is(err, errOtherData) {
			return nil, err
		} else if err != nil {
			return nil, fmt.Errorf("%w; the source is unchanged, and the same command continues the adoption", err)
		}
	}
	var stalledSince time.Time
	return tc, poll(ctx, in.progress, func() (string, error) {
		if err := in.client.Get(ctx, in.key, tc); err != nil || apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.AvailableCondition) {
			return "", err
		}
		stalled := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.StalledCondition)
		switch {
		case stalled == nil || stalledSince.IsZero():
			stalledSince = time.Now()
		case time.Since(stalledSince) > stallGrace:
			return "", fmt.Errorf("tenant %s has its data, but is stalled: %s", in.key, render.Sanitize(stalled.Message))
		}
		return "Waiting for the tenant to serve.", nil
	})
}

// poll calls check until it returns an error or an empty reason to wait. Each new reason is passed to progress.
func poll(ctx context.Context, progress func(string), check func() (waitReason string, err error)) error {
	last := ""
	err := wait.PollUntilContextCancel(ctx, pollInterval, true, func(context.Context) (bool, error) {
		waitReason, err := check()
		if waitReason != "" && waitReason != last {
			last = waitReason
			progress(render.Sanitize(waitReason))
		}
		return waitReason == "", err
	})
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("stopped waiting (%s): %w", render.Sanitize(last), err)
	}
	return err
}
