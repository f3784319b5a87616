package etcdops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/format/render"
)

const probeTimeout = 10 * time.Second

// Session is a connection to one member. The caller closes it.
type Session struct {
	*clientv3.Client
	Endpoint string
	// Stale is true if the member could not confirm with a quorum that its data is current.
	Stale bool

	cluster *v1alpha1.EtcdCluster
}

// Warning returns a sentence on why the member's data may be outdated, or "".
func (s *Session) Warning() string {
	if warning := MigratedWarning(s.cluster); warning != "" || !s.Stale {
		return warning
	}
	return s.Endpoint + " serves no linearizable reads, so its data may be outdated."
}

// MigratedWarning returns a sentence on where the data of a migration's source is now, or "" for any other cluster.
func MigratedWarning(ec *v1alpha1.EtcdCluster) string {
	if moved := ec.RoutedTo(""); moved != "" {
		return fmt.Sprintf("%s was migrated, and its current data is in EtcdCluster %s.", ec.Name, moved)
	}
	return ""
}

// Connect connects to the named member. Without a name it takes the first member whose data is current, or else the
// first that responds, so that the data of a cluster without quorum can still be read.
func Connect(
	ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster, dial etcdaccess.Dialer, member string,
) (*Session, error) {
	if ec.Status.Hibernated {
		return nil, hibernatedError(ec)
	}
	target, err := etcdaccess.Resolve(ctx, c, ec)
	if err != nil {
		return nil, err
	}
	endpoints, err := selectEndpoints(ec, target, member)
	if err != nil {
		return nil, err
	}
	credentials, err := etcdaccess.LoadCredentials(ctx, c, target, "metapilot-cli", time.Hour)
	if err != nil {
		return nil, err
	}
	var failures []string
	for _, stale := range []bool{false, true} {
		failures = nil
		for _, endpoint := range endpoints {
			etcd, err := open(ctx, credentials, endpoint, dial, stale)
			if err == nil {
				return &Session{Client: etcd, Endpoint: endpoint, Stale: stale, cluster: ec}, nil
			}
			failures = append(failures, endpoint+": "+render.Sanitize(status.Convert(err).Message()))
		}
	}
	return nil, fmt.Errorf("no member of %s responds: %s", ec.Name, strings.Join(failures, "; "))
}

func selectEndpoints(ec *v1alpha1.EtcdCluster, target etcdaccess.Target, member string) ([]string, error) {
	if member == "" {
		return target.Endpoints(), nil
	}
	if ordinal, ok := target.Ordinal(member); ok && !target.Imported {
		return []string{target.ClientURL(ordinal)}, nil
	}
	endpoint := member
	if i := slices.IndexFunc(ec.Status.Members, func(m v1alpha1.EtcdMember) bool { return m.Name == member }); i >= 0 {
		endpoint = ec.Status.Members[i].Endpoint
	}
	if !slices.Contains(target.Endpoints(), endpoint) {
		return nil, fmt.Errorf("%s has no member %q: use a member's name or one of %s",
			ec.Name, member, strings.Join(target.Endpoints(), ", "))
	}
	return []string{endpoint}, nil
}

// open connects and reads. After a linearizable read, the member has all writes that were acknowledged before it.
func open(
	ctx context.Context, credentials etcdaccess.Credentials, endpoint string, dial etcdaccess.Dialer, serializable bool,
) (*clientv3.Client, error) {
	etcd, err := etcdaccess.Connect(credentials, []string{endpoint}, etcdaccess.WithDialer(dial), etcdaccess.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err = etcdserverpb.NewKVClient(etcd.ActiveConnection()).
		Range(ctx, &etcdserverpb.RangeRequest{Key: []byte("health"), CountOnly: true, Serializable: serializable})
	if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied) {
		etcd.Close()
		return nil, err
	}
	return etcd, nil
}

func hibernatedError(ec *v1alpha1.EtcdCluster) error {
	return fmt.Errorf("the members of %s are stopped, because its tenant hibernates; run metapilot wake %s -n %s",
		ec.Name, ec.TenantName(), ec.Namespace)
}
