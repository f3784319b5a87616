package etcdcluster_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// peerProxy carries the traffic between members. They talk over streams, and post single messages only while those are down.
type peerProxy struct {
	mu sync.Mutex
	// streams is done while the streams are cut.
	streams    context.Context
	cutStreams context.CancelFunc
	// failFrom lists the IDs of the members whose posts fail, once release is closed.
	failFrom []string
	release  chan struct{}
	// held has a key for each sender and receiver with such a post.
	held map[string]bool
}

// proxyPeers puts a proxy at the peer URLs. Call it before the members start.
func (w *workload) proxyPeers() *peerProxy {
	p := &peerProxy{release: make(chan struct{}), held: map[string]bool{}}
	p.allowStreams()
	for i, m := range w.etcd.Members {
		member := &url.URL{Scheme: "http", Host: etcdtest.Address(w.t)}
		w.memberFlags[i] = []string{"--listen-peer-urls=" + member.String()}
		forward := httputil.NewSingleHostReverseProxy(member)
		forward.FlushInterval, forward.ErrorLog = -1, log.New(io.Discard, "", 0)
		listener, err := net.Listen("tcp", strings.TrimPrefix(m.PeerURL, "http://"))
		w.must(err)
		server := &http.Server{Handler: p.handler(forward), ReadHeaderTimeout: time.Minute}
		go func() { _ = server.Serve(listener) }() // It ends with Close.
		w.t.Cleanup(func() { server.Close() })
	}
	return p
}

func (p *peerProxy) handler(forward http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		from, streams := r.Header.Get("X-Server-From"), p.streams
		fails := r.URL.Path == "/raft" && slices.Contains(p.failFrom, from)
		if fails {
			p.held[from+r.Host] = true
		}
		p.mu.Unlock()
		switch {
		case fails:
			<-p.release
			panic(http.ErrAbortHandler)
		case strings.HasPrefix(r.URL.Path, "/raft/stream/"):
			ctx, cancel := context.WithCancel(streams)
			defer cancel()
			defer context.AfterFunc(r.Context(), cancel)()
			forward.ServeHTTP(w, r.WithContext(ctx))
		default:
			forward.ServeHTTP(w, r)
		}
	}
}

func (p *peerProxy) locked(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

func (p *peerProxy) allowStreams() {
	p.locked(func() { p.streams, p.cutStreams = context.WithCancel(context.Background()) })
}

// failLate does what a change of all addresses can: the posts of the members fail after their streams are back, so that
// they count their working peers as inactive.
func (p *peerProxy) failLate(w *workload, members []v1alpha1.EtcdMember) {
	p.locked(func() {
		for _, m := range members {
			p.failFrom = append(p.failFrom, m.ID)
		}
		p.cutStreams()
	})
	etcdtest.Eventually(w.t, func(context.Context) (err error) {
		p.locked(func() {
			if len(p.held) < 2*len(members) {
				err = fmt.Errorf("only these posts are held: %v", p.held)
			}
		})
		return err
	})
	p.allowStreams()
	for _, m := range w.etcd.Members {
		m.WaitReady()
	}
	time.Sleep(time.Second) // A member can serve before each of its streams is back.
	close(p.release)
}

func (w *workload) makeFirstMemberLead() {
	c := w.etcd.Client()
	etcdtest.Eventually(w.t, func(ctx context.Context) error {
		first, err := c.Status(ctx, w.etcd.Members[0].ClientURL)
		if err != nil || first.Leader == first.Header.MemberId {
			return err
		}
		for _, m := range w.etcd.Members[1:] {
			_, _ = w.etcd.Client(m.ClientURL).MoveLeader(ctx, first.Header.MemberId) // A follower refuses.
		}
		return fmt.Errorf("%x leads", first.Leader)
	})
}

// loseMemberAfterLateFailures starts three members. The first ones then count their peers as inactive, a-0 leads, and a-2
// loses its data. It returns once etcd has refused the replacement.
func loseMemberAfterLateFailures(t *testing.T, namespace string, affected int) (*workload, *peerProxy) {
	f := startController(t)
	f.key = client.ObjectKey{Namespace: namespace, Name: "a"}
	f.create(&corev1.Namespace{Name: namespace})
	w := f.createManaged(3)
	proxy := w.proxyPeers()
	members := f.awaitRest("the first members", hasMembers("3/3")).Status.Members
	put(t, w.etcd.Client(), "key", "value")
	w.makeFirstMemberLead() // A follower would post only to its leader.
	proxy.failLate(w, members[:affected])
	w.makeFirstMemberLead()
	w.etcd.Members[2].Wipe()
	f.awaitReason(v1alpha1.ReconcilingCondition, v1alpha1.ReplacingMemberReason, "AddLearner a-2: etcdserver: unhealthy cluster")
	return w, proxy
}

func TestChangeThatTheLeaderRefusesGoesToAnotherMember(t *testing.T) {
	t.Parallel()
	w, proxy := loseMemberAfterLateFailures(t, "leader-refuses", 1)
	w.await("a learner", func(ec *v1alpha1.EtcdCluster) bool { return len(ec.Status.Members) == 3 })
	proxy.locked(func() { proxy.failFrom = nil })
	w.awaitRest("the replacement", hasMembers("3/3"))
	w.checkKeys(2, 1)
}

func TestChangeThatAllRefuseStallsWithARemedy(t *testing.T) {
	t.Parallel()
	w, proxy := loseMemberAfterLateFailures(t, "all-refuse", 3)
	for range 3 { // Both voters get a turn, well after etcd's own five seconds.
		time.Sleep(3 * time.Second)
		w.clock.advance(10 * time.Second)
	}
	w.clock.advance(2 * time.Minute)
	before := w.awaitReason(v1alpha1.StalledCondition, plan.ChangeRefusedReason, "delete pod a-0;").Status
	if !apimeta.IsStatusConditionTrue(before.Conditions, v1alpha1.AvailableCondition) {
		t.Errorf("two voters serve, but the conditions are %+v", before.Conditions)
	}

	proxy.locked(func() { proxy.failFrom = nil })
	w.must(w.client.Delete(t.Context(), &corev1.Pod{ObjectMeta: w.meta("a-0")}))
	after := w.awaitRest("the replacement", hasMembers("3/3")).Status
	if after.Members[0].ID != before.Members[0].ID || after.Members[1].ID != before.Members[1].ID {
		t.Errorf("a working member was replaced: %+v became %+v", before.Members, after.Members)
	}
	w.checkKeys(2, 1)
}
