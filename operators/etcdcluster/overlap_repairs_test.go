package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

const (
	wastedBytes = 20 << 20
	// tightQuota is too small for a routine defragmentation ever to be due.
	tightQuota = 12 << 20
)

func (s *subject) connect() *clientv3.Client {
	etcd, err := s.access.Connect(s.t.Context(), s.names.ClientURL(0))
	s.must(err)
	return etcd
}

// fragment leaves wastedBytes unused in the database file.
func (s *subject) fragment() {
	ctx, etcd := s.t.Context(), s.connect()
	defer etcd.Close()
	for range wastedBytes>>20 + 1 {
		_, err := etcd.Put(ctx, "/large", strings.Repeat("x", 1<<20))
		s.must(err)
	}
	deleted, err := etcd.Delete(ctx, "/large")
	s.must(err)
	_, err = etcd.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	s.must(err)
	_, err = etcd.Put(ctx, "/small", "") // bbolt frees pages only in a later transaction.
	s.must(err)
}

// exhaustQuota overwrites one key until etcd raises a NOSPACE alarm.
func (s *subject) exhaustQuota() {
	etcd := s.connect()
	defer etcd.Close()
	for range 4 * tightQuota >> 18 {
		_, err := etcd.Put(s.t.Context(), "/large", strings.Repeat("x", 1<<18))
		if errors.Is(err, rpctypes.ErrNoSpace) {
			return
		}
		s.must(err)
	}
	s.t.Fatal("etcd has raised no alarm")
}

func (s *subject) memberStatus() *clientv3.StatusResponse {
	etcd := s.connect()
	defer etcd.Close()
	status, err := etcd.Status(s.t.Context(), s.names.ClientURL(0))
	s.must(err)
	return status
}

// crashAndResize asks for a new pod only once the first member is down, so that no Rollout can replace it.
func (s *subject) crashAndResize() {
	pod := s.pod(0)
	s.kubelet.Crash(client.ObjectKeyFromObject(pod))
	s.awaitPod(pod, func() bool { return !etcdset.ReadPod(pod).Running })
	s.patch(pod, fmt.Sprintf(`{"metadata": {"annotations": {%q: "true"}}}`, etcdset.ResizeAnnotation))
}

func (s *subject) awaitPod(pod *corev1.Pod, check func() bool) {
	s.t.Helper()
	s.eventually(func(context.Context) error {
		if !s.exists(pod) || !check() {
			return fmt.Errorf("pod %s is %+v", pod.Name, etcdset.ReadPod(pod))
		}
		return nil
	})
}
