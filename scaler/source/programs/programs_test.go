package programs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
)

// secrets is a reader with one Secret in each namespace, and counts how often it is read.
type secrets struct {
	client.Reader
	all  map[string]*corev1.Secret
	away error
	read int
}

func (s *secrets) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	s.read++
	have := s.all[key.Namespace]
	switch {
	case s.away != nil:
		return s.away
	case have == nil || key.Name != "cluster-scaler":
		return apierrors.NewNotFound(schema.GroupResource{Resource: "secrets"}, key.Name)
	}
	have.DeepCopyInto(into.(*corev1.Secret))
	return nil
}

// authority makes certificates as the master-operator does.
func authority(t *testing.T) *pki.Authority {
	t.Helper()
	a, err := pki.NewAuthority("demo ca", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func leaf(t *testing.T, a *pki.Authority, name string, hosts ...string) *corev1.Secret {
	t.Helper()
	pair, err := a.Issue(pki.Request{CommonName: name, Hosts: hosts, Client: true, Validity: time.Hour}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return &corev1.Secret{Data: map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": a.Cert}}
}

// serve is an API server of a tenant, that takes clients of its authority only.
func serve(t *testing.T, s *corev1.Secret) (port int) {
	t.Helper()
	trust, err := tlsConfigFrom(s)
	if err != nil {
		t.Fatal(err)
	}
	trust.ClientCAs, trust.ClientAuth = trust.RootCAs, 4 // required, and verified
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name := r.TLS.PeerCertificates[0].Subject.CommonName; name != "cluster-scaler" {
			t.Errorf("%s asks", name)
		}
		fmt.Fprint(w, "apiserver_request_total{code=\"200\"} 5\n")
	}))
	server.TLS = trust
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().(*net.TCPAddr).Port
}

func TestTheTenantsCertificateIsUsedAndChecked(t *testing.T) {
	ours, theirs := authority(t), authority(t)
	clientOfOurs := leaf(t, ours, "cluster-scaler")
	name := "kube-apiserver.tc-demo.svc"
	for says, tc := range map[string]struct {
		server, client *corev1.Secret
		away           error
		result         exposition.Result
		want           string
	}{
		"its own":                  {leaf(t, ours, "kube-apiserver", name), clientOfOurs, nil, exposition.Succeeded, ""},
		"of another authority":     {leaf(t, theirs, "kube-apiserver", name), clientOfOurs, nil, exposition.Untrusted, "metrics scrape failed TLS verification: "},
		"of another tenant's name": {leaf(t, ours, "kube-apiserver", "kube-apiserver.tc-other.svc"), clientOfOurs, nil, exposition.Untrusted, "metrics scrape failed TLS verification: "},
		"none":                     {clientOfOurs, nil, nil, exposition.NotConfigured, "Secret tc-demo/cluster-scaler with the scrape credentials does not exist yet"},
		"forbidden":                {clientOfOurs, nil, errors.New("forbidden"), exposition.NotConfigured, "reading Secret tc-demo/cluster-scaler: forbidden"},
		"empty":                    {clientOfOurs, &corev1.Secret{}, nil, exposition.NotConfigured, "Secret tc-demo/cluster-scaler is invalid: tls: "},
		"half":                     {clientOfOurs, without(clientOfOurs, "ca.crt"), nil, exposition.NotConfigured, "Secret tc-demo/cluster-scaler is invalid: ca.crt is missing or holds no CA certificate"},
	} {
		s := New(&secrets{all: map[string]*corev1.Secret{"tc-demo": tc.client}, away: tc.away}, clock.RealClock{}, exposition.NewBudget(1<<30))
		s.programs = map[string]program{"kube-apiserver": {apiServer, serve(t, tc.server), true}}
		_, err := s.scrapeTarget(t.Context(), target{"u", "kube-apiserver", "tc-demo", "127.0.0.1"})
		if got := exposition.ResultOf(err); got != tc.result {
			t.Errorf("%s: got %s, %v", says, got, err)
		}
		if tc.want != "" && !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %s", says, err, tc.want)
		}
	}
}

func without(s *corev1.Secret, key string) *corev1.Secret {
	s = s.DeepCopy()
	delete(s.Data, key)
	return s
}

func TestSecretsAreReadAgainOnlyWhenTheyMayBeOthers(t *testing.T) {
	ours, theirs := authority(t), authority(t)
	reader := &secrets{all: map[string]*corev1.Secret{"tc-demo": leaf(t, theirs, "cluster-scaler")}}
	s := New(reader, clock.RealClock{}, exposition.NewBudget(1<<30))
	s.programs = map[string]program{"kube-apiserver": {apiServer, serve(t, leaf(t, ours, "kube-apiserver", "kube-apiserver.tc-demo.svc")), true}}
	ask := func() error {
		_, err := s.scrapeTarget(t.Context(), target{"u", "kube-apiserver", "tc-demo", "127.0.0.1"})
		return err
	}
	if err := ask(); exposition.ResultOf(err) != exposition.Untrusted || reader.read != 1 {
		t.Errorf("got %v, read %d times", err, reader.read)
	}
	reader.all["tc-demo"] = leaf(t, ours, "cluster-scaler") // the operator has made it anew
	for range 3 {
		if err := ask(); err != nil {
			t.Error(err)
		}
	}
	if reader.read != 2 {
		t.Errorf("it was read %d times", reader.read)
	}
}

func TestTargetsThatAreNotScraped(t *testing.T) {
	s := New(nil, clock.RealClock{}, exposition.NewBudget(1<<30))
	for says, tc := range map[string]struct {
		component, tenant, ip string
		running               bool
		want                  string
	}{
		"a plain workload":    {"etcd", "", "10.0.0.1", true, "metrics are only scraped for TenantCluster components"},
		"another component":   {"kube-scheduler", "demo", "10.0.0.1", true, "metrics are only scraped from kube-apiserver and etcd"},
		"one without address": {"etcd", "demo", "", true, "the container is not running"},
		"one that crashed":    {"etcd", "demo", "10.0.0.1", false, "the container is not running"},
		"a new one":           {"etcd", "demo", "10.0.0.1", true, "not scraped yet"},
	} {
		o := model.Observed{Now: time.Now(), Pods: []model.Pod{{Running: tc.running}}}
		pod := &corev1.Pod{Status: corev1.PodStatus{PodIP: tc.ip}}
		pod.UID = types.UID(says)
		s.Look(source.Component{Name: tc.component, Tenant: types.NamespacedName{Name: tc.tenant}, Pods: []*corev1.Pod{pod}}, &o)
		if got := o.Pods[0].Reading; got.Unknown != tc.want || !got.At.IsZero() || got.Etcd != nil {
			t.Errorf("%s: got %+v, want %s", says, got, tc.want)
		}
	}
	if len(s.scraped) != 1 {
		t.Errorf("%d are known", len(s.scraped))
	}
}

// An unresponsive component blocks no reconcile, and is forgotten when it is no longer observed.
func TestObservingNeverBlocks(t *testing.T) {
	release := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-release:
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	fake := clocktesting.NewFakeClock(time.Now())
	s := New(nil, fake, exposition.NewBudget(1<<30))
	s.programs = map[string]program{"etcd": {etcd, number(t, parse(t, server.URL).Port()), false}}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { _ = s.Start(ctx, func() { t.Error("it woke everybody") }); close(ended) }()
	done := make(chan struct{})
	go func() {
		for range 1000 {
			look(s, "etcd", "127.0.0.1")
		}
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(5 * time.Second):
		t.Fatal("looking has to wait for an answer")
	}
	cancel()
	close(release)
	<-ended
}

func TestUnobservedTargetIsForgotten(t *testing.T) {
	fake := clocktesting.NewFakeClock(time.Now())
	s := New(nil, fake, exposition.NewBudget(1<<30))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	waiters := fake.Waiters()
	go func() { s.pruneLoop(ctx); close(ended) }()
	now := fake.Now()
	s.mu.Lock()
	s.scraped["old"], s.scraped["new"] = &podMetrics{lastUsed: now}, &podMetrics{lastUsed: now.Add(5 * time.Minute)}
	s.mu.Unlock()
	require.Eventually(t, 2*time.Minute, func() error {
		if fake.Waiters() == waiters {
			return errors.New("it does not wait")
		}
		return nil
	})
	fake.Step(retention + time.Second)
	require.Eventually(t, 2*time.Minute, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.scraped["old"] != nil || s.scraped["new"] == nil {
			return errors.New("it is kept")
		}
		return nil
	})
	cancel()
	<-ended
	s.record(target{pod: "old"}, nil, errors.New("late")) // an answer to what is forgotten
	if s.scraped["old"] != nil {
		t.Error("it is known again")
	}
}

// A scrape is kept while the next may be compared with it. Slowly changing values outlast it, and the next scrape is
// reported as too far apart.
func TestScrapeIsKeptOnlyWhileUseful(t *testing.T) {
	st := newStage(t)
	st.text = "apiserver_resource_objects{group=\"\",resource=\"nodes\"} 5\n"
	ask := func() {
		st.look("kube-apiserver")
		if _, err := st.scrapeTarget(t.Context(), target{"kube-apiserver", "kube-apiserver", "tc-demo", "127.0.0.1"}); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	waiters := st.clock.Waiters()
	go func() { st.pruneLoop(ctx); close(ended) }()
	require.Eventually(t, 2*time.Minute, func() error {
		if st.clock.Waiters() <= waiters {
			return errors.New("it does not wait")
		}
		return nil
	})
	ask()
	for _, kept := range []bool{true, false} { // after 10 minutes, and after 20
		st.look("kube-apiserver")
		st.clock.Step(retention)
		require.Eventually(t, 2*time.Minute, func() error {
			st.mu.Lock()
			defer st.mu.Unlock()
			if has := st.scraped["kube-apiserver"].baseline != nil; has != kept {
				return fmt.Errorf("an answer is kept: %t, want %t", has, kept)
			}
			return nil
		})
	}
	if got := st.look("kube-apiserver"); got.APIServer == nil || got.APIServer.Objects["nodes"] != 5 || got.Unknown != "scraped only once so far; rates need two scrapes" {
		t.Errorf("it tells %+v", got)
	}
	ask()
	if got := st.look("kube-apiserver"); got.Unknown != "cannot compute rates from scrapes that are 20m apart" {
		t.Errorf("it tells %+v", got)
	}
	cancel()
	<-ended
}

func TestTargetUnderPressureIsScrapedOften(t *testing.T) {
	now := time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	well := model.Pod{Ready: true, Throttled: -1}
	for says, tc := range map[string]struct {
		o    model.Observed
		want bool
	}{
		"well":                         {model.Observed{Pods: []model.Pod{well}}, false},
		"killed":                       {model.Observed{Kills: []model.Kill{{At: ago(29 * time.Minute)}}}, true},
		"killed long ago":              {model.Observed{Kills: []model.Kill{{At: ago(31 * time.Minute)}}}, false},
		"grown":                        {model.Observed{Grown: ago(29 * time.Minute)}, true},
		"grown long ago":               {model.Observed{Grown: ago(31 * time.Minute)}, false},
		"held":                         {model.Observed{Last: model.PastDecision{Guard: "bounds", At: ago(time.Minute)}}, true},
		"held long ago":                {model.Observed{Last: model.PastDecision{Guard: "bounds", At: ago(time.Hour)}}, false},
		"decided":                      {model.Observed{Last: model.PastDecision{At: ago(time.Minute)}}, false},
		"throttled":                    {model.Observed{Pods: []model.Pod{well, {Ready: true, Throttled: 1}}}, true},
		"not ready":                    {model.Observed{Pods: []model.Pod{{Throttled: -1}}}, true},
		"ending":                       {model.Observed{Pods: []model.Pod{{Throttled: -1, Terminating: true}}}, false},
		"busy":                         {withUsage(10, 67), true},
		"busy before":                  {withUsage(90, 66), false},
		"busy, of no amount":           {func() model.Observed { o := withUsage(500); o.Size.Requests.CPU = 0; return o }(), false},
		"busier than in a week":        {withWeek(20, 31), true},
		"nearly so":                    {withWeek(20, 30), false},
		"busier than next to nothing":  {withWeek(2, 10), false},
		"its tenant fails its probe":   {model.Observed{Probe: model.Probe{Failing: true}, Pods: []model.Pod{well}}, true},
		"its tenant answers it slowly": {model.Observed{Probe: model.Probe{Slow: true}, Pods: []model.Pod{well}}, true},
	} {
		tc.o.Now = now
		if got := exposition.IsUrgent(&source.Component{}, &tc.o); got != tc.want {
			t.Errorf("%s: got %t", says, got)
		}
	}
	for says, a := range map[string]*model.APIServer{
		"turned away": {Rejected: 0.1}, "turned away of a level": {Levels: []model.PriorityLevel{{}, {Rejected: 0.1}}}, "waiting": {Levels: []model.PriorityLevel{{Queued: 1}}},
	} {
		if !isSaturated(a) {
			t.Errorf("requests that are %s are no trouble", says)
		}
	}
	if isSaturated(nil) || isSaturated(&model.APIServer{Requests: 10, Levels: []model.PriorityLevel{{Seats: 10, Executing: 10}}}) {
		t.Error("there is trouble without requests that wait")
	}
}

// Removing an extra API server needs continuous seat metrics.
func TestExtraAPIServerIsScrapedUrgently(t *testing.T) {
	for _, extra := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := New(nil, clock.RealClock{}, exposition.NewBudget(1<<30))
			var scrapes atomic.Int32
			go s.scheduler.Serve(t.Context(), func(context.Context, target) (int64, error) {
				scrapes.Add(1)
				return 0, nil
			})
			pods := []*corev1.Pod{{Status: corev1.PodStatus{PodIP: "127.0.0.1"}}}
			o := model.Observed{Now: time.Now(), Extra: extra, Pods: []model.Pod{{Running: true, Ready: true, Throttled: -1}}}
			s.Look(source.Component{Name: "kube-apiserver", Tenant: types.NamespacedName{Name: "demo"}, Pods: pods}, &o)
			time.Sleep(5 * time.Minute)
			if n := scrapes.Load(); (n > 8) != extra { // every minute, or every 15 seconds
				t.Errorf("with extra=%t: %d scrapes in five minutes", extra, n)
			}
		})
	}
}

// withWeek is one of 100 thousandths of a core that uses so much now, and has used so much in a week.
func withWeek(week, now int64) model.Observed {
	o := withUsage(now)
	o.Profile.CPU.Peak = week
	return o
}

func withUsage(cpu ...int64) model.Observed {
	o := model.Observed{Pods: []model.Pod{{Ready: true, Throttled: -1}}}
	o.Size.Requests.CPU = 100
	for _, c := range cpu {
		o.Pods[0].Usage = append(o.Pods[0].Usage, model.Sample{CPU: c})
	}
	return o
}

func TestUsingUpARequestThatFollowsIsNoTrouble(t *testing.T) {
	for used, want := range map[int64]bool{90: false, 101: true} {
		o := withUsage(used)
		o.Now = time.Now()
		if exposition.IsUrgent(&source.Component{Follows: true}, &o) != want {
			t.Errorf("with %d%% of its request in use: want %t", used, want)
		}
	}
}
