package console

import (
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/klog/v2"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdkeys"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
)

// connectEtcd authorizes the viewer and connects to etcd. It uses the console's credentials, because a viewer who could
// connect could also read Secrets. It logs the access, because the tenant's audit log does not see it.
func (r *request) connectEtcd(field, value string) (*etcdops.Session, error) {
	if err := r.authorizeKeys(); err != nil {
		return nil, err
	}
	if r.viewer != nil {
		klog.InfoS("Browsing etcd", "user", r.viewer.name, "cluster", r.key.String(), field, []byte(value))
	}
	reg, ec := r.region(), &v1alpha1.EtcdCluster{}
	err := reg.client.Get(r.ctx, r.key, ec)
	var dial etcdaccess.Dialer
	if err == nil && ec.Spec.Imported == nil {
		dial, err = etcdops.PortForward(reg.Config)
	}
	if err != nil {
		return nil, err
	}
	session, err := etcdops.Connect(r.ctx, reg.client, ec, dial, "")
	if r.viewer != nil && apierrors.IsForbidden(err) {
		return nil, unavailable("The console has no access to this etcd cluster. Set console.tenantKeys in the chart, or "+
			"bind the ClusterRole metapilot:console-etcd-access in the namespace of a standalone cluster: %v", err)
	}
	if err != nil {
		return nil, fmt.Errorf("connecting to etcd: %w", err)
	}
	if warning := session.Warning(); warning != "" {
		r.warn("%s", warning)
	}
	return session, nil
}

func etcdKeys(r *request) (any, error) {
	prefix, prefixErr := etcdkeys.Unquote(r.query.Get("prefix"))
	after, afterErr := etcdkeys.Unquote(r.query.Get("after"))
	if err := errors.Join(prefixErr, afterErr); err != nil {
		return nil, badRequest("%v", err)
	}
	session, err := r.connectEtcd("prefix", prefix)
	if err != nil {
		return nil, err
	}
	defer session.Close()
	return etcdkeys.List(r.ctx, session.Client, etcdkeys.Range{Prefix: prefix, After: after}, pageSize)
}

type valueView struct {
	Encoding string `json:"encoding"`
	Note     string `json:"note,omitempty"`
	// YAML is the output of metapilot etcd get, in which Secrets are hidden.
	YAML string `json:"yaml"`
}

func etcdValue(r *request) (any, error) {
	key, err := etcdkeys.Unquote(r.query.Get("key"))
	if err != nil {
		return nil, badRequest("%v", err)
	}
	session, err := r.connectEtcd("key", key)
	if err != nil {
		return nil, err
	}
	defer session.Close()
	entry, err := etcdkeys.Get(r.ctx, session.Client, key, 0)
	if err != nil {
		return nil, err
	}
	text, err := entry.YAML()
	return valueView{entry.Encoding, entry.Note, string(text)}, err
}
