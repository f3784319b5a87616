package etcdgateway

import (
	"bytes"
	"context"
	"errors"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
)

// backendsAnnotation on a pod is the digest of the backends' Secret. Changing it makes the kubelet update the volume at
// once, instead of within a minute or two.
const backendsAnnotation = "metapilot.io/backends-hash"

var credentialFiles = []string{
	etcdaccess.CAKey, etcdaccess.CertKey, etcdaccess.KeyKey, etcdaccess.UsernameKey, etcdaccess.PasswordKey,
}

// applyBackendCredentials maintains the Secret with the files of the backends that have their own credentials.
func (r *Reconciler) applyBackendCredentials(ctx context.Context, g *gateway) (err error) {
	stored := findOwn[corev1.Secret](ctx, r.Cache, g, backendsSuffix, &err)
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
	if err := r.checkNameIsFree(ctx, g, secret); err != nil {
		return err
	}
	_, err = apply.Applier{Client: r.Cache, Owner: agentrun.FieldManager, History: &r.writes}.Apply(ctx, secret)
	return err
}

// backendFiles keeps the stored files of a backend whose credentials cannot be loaded now.
func (r *Reconciler) backendFiles(ctx context.Context, g *gateway, stored map[string][]byte) (map[string][]byte, error) {
	all := agentrun.Files{}
	for _, b := range g.config.Routing.Backends {
		if !b.OwnCredentials {
			continue
		}
		files := map[string][]byte{}
		for _, name := range credentialFiles {
			files[name] = stored[b.Name+"."+name]
		}
		if t, resolved := g.backends[b.Name]; resolved {
			if err := g.recordProblem(r.renewBackendFiles(ctx, g, t, files)); err != nil {
				return nil, err
			}
		}
		all.Add(b.Name+".", files)
	}
	return all, nil
}

// renewBackendFiles issues a certificate that has no common name, so that it is no etcd user.
func (r *Reconciler) renewBackendFiles(ctx context.Context, g *gateway, t etcdaccess.Target, files map[string][]byte) error {
	c, err := etcdaccess.LoadCredentials(ctx, r.Direct, t, "", certificateValidity)
	if err != nil {
		return err
	}
	certs, err := cert.ParseCertsPEM(files[etcdaccess.CertKey])
	fresh := err == nil && certs[0].NotAfter.Sub(g.Now) > certificateValidity/3
	if t.Imported || !fresh || !bytes.Equal(c.CA, files[etcdaccess.CAKey]) {
		for i, content := range [][]byte{c.CA, c.Cert, c.Key, []byte(c.Username), []byte(c.Password)} {
			files[credentialFiles[i]] = content
		}
	}
	return nil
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
