package adopt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
)

var errOtherData = errors.New("the tenant has other data")

// restoreKey returns the name of the adoption's EtcdRestore for a cluster, within the limit of 50 characters.
func restoreKey(ec *v1alpha1.EtcdCluster) client.ObjectKey {
	return client.ObjectKey{Namespace: ec.Namespace, Name: fmt.Sprintf("%.35s-adopt-%.8s", ec.Name, ec.UID)}
}

// restore runs an EtcdRestore to completion. It uploads the snapshot whenever the restore's pod is waiting for one.
func (in *installer) restore(ctx context.Context, s snapshot) error {
	er, err := in.createRestore(ctx, s)
	if err != nil {
		return err
	}
	if revision := er.Status.Revision; revision != 0 && revision != s.Revision {
		return fmt.Errorf("%w: EtcdRestore %s has taken revision %d, but this source has %d; pass the first source, or delete the tenant, "+
			"which loses what was written to it", errOtherData, er.Name, revision, s.Revision)
	}
	ctx, stop := context.WithCancelCause(logr.NewContext(ctx, logr.Discard())) // client-go logs a read that stop interrupts.
	uploaderDone := make(chan struct{})
	go func() { // The poll never reports completion, so it runs until the restore ends or an upload is forbidden.
		defer close(uploaderDone)
		stop(poll(ctx, func(string) {}, func() (string, error) { return "uploading", in.upload(ctx, er, s) }))
	}()
	defer func() { stop(nil); <-uploaderDone }()
	_, err = etcdops.AwaitRestore(ctx, in.client, er.DeepCopy(), in.progress)
	if err != nil && apierrors.IsForbidden(context.Cause(ctx)) {
		return context.Cause(ctx)
	}
	return err
}

// createRestore returns the adoption's EtcdRestore for a snapshot, and creates it if it is missing or has failed. It
// does not set replaceClusterID, so the restore can never overwrite existing data.
func (in *installer) createRestore(ctx context.Context, s snapshot) (*v1alpha1.EtcdRestore, error) {
	ec, key := &v1alpha1.EtcdCluster{}, in.key
	if s.resource != "" {
		key.Name = s.resource.ClusterName(key.Name)
	}
	er := &v1alpha1.EtcdRestore{}
	return er, poll(ctx, in.progress, func() (string, error) {
		if err := in.client.Get(ctx, key, ec); err != nil {
			return "Waiting for the master-operator to create EtcdCluster " + key.Name + ".", client.IgnoreNotFound(err)
		}
		name := restoreKey(ec)
		switch err := in.client.Get(ctx, name, er); {
		case err == nil && er.Status.Phase == v1alpha1.RestoreFailed:
			return "Replacing EtcdRestore " + name.Name + ", which has failed.", client.IgnoreNotFound(in.client.Delete(ctx, er))
		case !apierrors.IsNotFound(err):
			return "", err
		}
		*er = v1alpha1.EtcdRestore{Namespace: name.Namespace, Name: name.Name}
		er.Spec.ClusterRef.Name = ec.Name
		er.Spec.Backup = &v1alpha1.RestoreFromBackup{Upload: true, AllowForeign: true, UseSourceCredentials: true}
		return "", in.client.Create(ctx, er, client.FieldOwner(fieldManager), client.FieldValidation(metav1.FieldValidationStrict))
	})
}

// upload sends the snapshot to the prepare pod if the pod is waiting for it. It returns only permanent errors.
func (in *installer) upload(ctx context.Context, er *v1alpha1.EtcdRestore, s snapshot) error {
	agent, err := in.prepareAgent(ctx, er)
	var result agentapi.Result
	if agent != nil {
		result, err = agent.Result(ctx)
	}
	if result.Progress == agentapi.AwaitingUpload {
		in.progress(fmt.Sprintf("Uploading %d MiB.", s.SizeBytes>>20+1))
		err = in.send(ctx, agent, s)
		if err != nil && ctx.Err() == nil {
			in.progress("The upload has failed, and is repeated: " + err.Error())
		}
	}
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("uploading the snapshot: %w", err)
	}
	return nil
}

func (in *installer) send(ctx context.Context, agent *agentapi.Client, s snapshot) (err error) {
	var bundle []byte
	if s.resource == "" {
		if bundle, err = json.Marshal(in.bundle); err != nil {
			return err
		}
	}
	file, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer file.Close()
	return agent.Upload(ctx, bundle, file)
}

// prepareAgent returns a client for the restore's prepare pod, or nil if that pod is not running.
func (in *installer) prepareAgent(ctx context.Context, er *v1alpha1.EtcdRestore) (*agentapi.Client, error) {
	pod, secret := &corev1.Pod{}, &corev1.Secret{}
	err := in.client.Get(ctx, client.ObjectKey{Namespace: er.Namespace, Name: restoreplan.PrepareName(er)}, pod)
	if err != nil || pod.Status.Phase != corev1.PodRunning || !metav1.IsControlledBy(pod, er) {
		return nil, err
	}
	for _, volume := range pod.Spec.Volumes {
		if volume.Secret != nil && strings.HasPrefix(volume.Secret.SecretName, er.Name+"-") {
			secret.Name = volume.Secret.SecretName
		}
	}
	if err := in.client.Get(ctx, client.ObjectKey{Namespace: er.Namespace, Name: secret.Name}, secret); err != nil {
		return nil, err
	}
	url := fmt.Sprintf("https://%s.agent.%s.svc:%d", pod.Name, pod.Namespace, agentapi.Port) // Names the pod to forward to.
	agent, err := agentapi.NewClient(url, secret.Data[agentapi.CAFile], secret.Data[agentapi.CertFile], secret.Data[agentapi.KeyFile])
	if err == nil {
		agent.SetDialer(in.dial)
	}
	return agent, err
}
