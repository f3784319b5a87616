package etcdgateway

import (
	"bytes"
	"context"
	"errors"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// backendsAnnotation on a pod is the digest of the backends' Secret. Changing it makes the kubelet update the volume at
// once, instead of within a minute or two.
const backendsAnnotation = "metapilot.io/backends-hash"

// backendCertificate has no common name, so that it is no etcd user.
var backendCertificate = agentrun.ClientCertificate{Validity: certificateValidity, RenewBefore: certificateValidity / 3}

// applyBackendCredentials maintains the Secret with the files of the backends that have their own credentials.
func (r *Reconciler) applyBackendCredentials(ctx context.Context, g *gateway) (err error) {
	stored := getOwned[corev1.Secret](ctx, r.Cache, g, backendsSuffix, &err)
	if err != nil {
		return err
	}
	old := agentrun.Stored(stored)
	secret := &corev1.Secret{ObjectMeta: g.meta(backendsSuffix)}
	if secret.Data, err = r.backendFiles(ctx, g, old); err != nil || maps.EqualFunc(secret.Data, old, bytes.Equal) {
		return errors.Join(err, r.refreshMounts(ctx, g, old))
	}
	if len(secret.Data) == 0 {
		return client.IgnoreNotFound(r.Client.Delete(ctx, stored))
	}
	return r.apply(ctx, g, secret)
}

// backendFiles keeps the stored files of a backend whose credentials cannot be loaded now.
func (r *Reconciler) backendFiles(ctx context.Context, g *gateway, stored agentrun.Files) (agentrun.Files, error) {
	all := agentrun.Files{}
	for _, b := range g.config.Routing.Backends {
		if !b.OwnCredentials {
			continue
		}
		files := stored.Section(b.Name + ".")
		if t, resolved := g.backends[b.Name]; resolved {
			current, err := backendCertificate.Credentials(ctx, r.Direct, t, files, g.Now)
			if err == nil {
				files = current
			} else if err := g.recordProblem(err); err != nil {
				return nil, err
			}
		}
		all.Add(b.Name+".", files)
	}
	return all, nil
}

func (r *Reconciler) refreshMounts(ctx context.Context, g *gateway, data map[string][]byte) (err error) {
	digest := agentrun.Digest(data)
	for i := range g.pods {
		if pod := g.pods[i].DeepCopy(); len(data) > 0 && pod.Annotations[backendsAnnotation] != digest {
			metav1.SetMetaDataAnnotation(&pod.ObjectMeta, backendsAnnotation, digest)
			patch := client.MergeFrom(&g.pods[i])
			err = errors.Join(err, client.IgnoreNotFound(r.Client.Patch(ctx, pod, patch, client.FieldOwner(agentrun.FieldManager))))
		}
	}
	return err
}
