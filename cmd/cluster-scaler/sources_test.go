package main

import (
	"context"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// sourcesOf a program with the flags, by their folders.
func sourcesOf(t *testing.T, flags ...string) map[string]source.Source {
	t.Helper()
	o, err := parse(flags)
	if err != nil {
		t.Fatal(err)
	}
	authority, err := metaCA()
	if err != nil {
		t.Fatal(err)
	}
	all, err := o.sources(silent{authority: authority}, &events.FakeRecorder{})
	if err != nil {
		t.Fatal(err)
	}
	named := map[string]source.Source{}
	for _, s := range all {
		folder := path.Base(reflect.Indirect(reflect.ValueOf(s)).Type().PkgPath())
		if named[folder] != nil {
			t.Fatalf("%s has two sources: give each a folder", folder)
		}
		named[folder] = s
	}
	return named
}

var metaCA = sync.OnceValues(func() ([]byte, error) {
	ca, _, err := cert.GenerateSelfSignedCertKey("meta", nil, nil)
	return ca, err
})

// silent is a meta cluster of one tenant, whose API hangs.
type silent struct {
	cluster.Cluster
	authority []byte
}

func (silent) GetClient() client.Client    { return hanging{} }
func (silent) GetAPIReader() client.Reader { return hanging{} }
func (silent) GetCache() cache.Cache       { return oneTenant{} }
func (s silent) GetConfig() *rest.Config {
	return &rest.Config{
		Host: "127.0.0.1:1", CAData: s.authority,
		WrapTransport: func(http.RoundTripper) http.RoundTripper { return hanging{} },
	}
}

// hanging is an API that answers when nobody waits for it any more.
type hanging struct{ client.Client }

func (hanging) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func (hanging) Get(ctx context.Context, _ client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
	<-ctx.Done()
	return ctx.Err()
}

// oneTenant has the one that the component belongs to.
type oneTenant struct{ cache.Cache }

func (oneTenant) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	tc := v1alpha1.TenantCluster{Namespace: "default", Name: "one", UID: "1"}
	tc.Status.Namespace = "tc-one-1"
	tc.Spec.ControlPlaneEndpoint = &v1alpha1.Endpoint{Host: "127.0.0.1", Port: 1}
	tc.Status.Initialization.ControlPlaneInitialized = true
	if tenants, ok := list.(*v1alpha1.TenantClusterList); ok {
		tenants.Items = []v1alpha1.TenantCluster{tc}
	}
	return nil
}

func (oneTenant) GetInformer(_ context.Context, obj client.Object, _ ...cache.InformerGetOption) (cache.Informer, error) {
	return toolscache.NewSharedIndexInformer(&toolscache.ListWatch{}, obj, 0, nil), nil
}

func TestFlagsTurnSourcesOff(t *testing.T) {
	all := sourcesOf(t)
	for flag, off := range map[string][]string{
		"--probe-period=0": {"probes"}, "--kubelet-metrics-account=": {"kubelets"}, "--metrics-bytes-per-second=0": {"kubelets", "programs"},
	} {
		on := sourcesOf(t, flag)
		for name := range all {
			if (on[name] == nil) != slices.Contains(off, name) {
				t.Errorf("with %s, %s is on: %t; want %v off and no other", flag, name, on[name] != nil, off)
			}
		}
	}
}

// A source without scenario files is shown to nobody who changes it.
func TestEverySourceHasScenariosAndALine(t *testing.T) {
	const home = "../../scaler/source"
	sources := sourcesOf(t)
	folders, err := os.ReadDir(home)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range folders {
		name := f.Name()
		if !f.IsDir() || name == "exposition" || name == "internal" { // with which sources ask, and none themselves
			continue
		}
		if files, _ := filepath.Glob(filepath.Join(home, name, "testdata/scenarios/*.txt")); len(files) == 0 {
			t.Errorf("there is no file in %s/testdata/scenarios", name)
		}
		if sources[name] == nil {
			t.Errorf("%s has no line in the registry of sources.go", name)
		}
	}
}

func TestEverySourceKeepsTheContract(t *testing.T) {
	for name := range sourcesOf(t) {
		fresh := func(t *testing.T) source.Source { return sourcesOf(t, "--probe-period=1s", "--probe-rate=1000")[name] }
		t.Run(name, func(t *testing.T) {
			t.Run("looking never waits", func(t *testing.T) { neverWaits(t, fresh(t)) })
			t.Run("looking changes nothing that is not its own", func(t *testing.T) { changesNothing(t, fresh(t)) })
			t.Run("looking twice says the same", func(t *testing.T) { saysTheSame(t, fresh(t)) })
			t.Run("what is not known is not zero", func(t *testing.T) { unknownIsNotZero(t, fresh(t)) })
			t.Run("it ends with its context", func(t *testing.T) { endsWithItsContext(t, fresh(t)) })
		})
	}
}

const api = "kube-apiserver"

// component of two pods: the first one was killed and runs again, the second one was never told of.
func component() source.Component {
	killed := &corev1.ContainerStateTerminated{Reason: "OOMKilled", ContainerID: "a", FinishedAt: metav1.NewTime(time.Now().Add(-time.Minute))}
	tenant := types.NamespacedName{Namespace: "default", Name: "one"}
	return source.Component{Name: api, Container: api, Tenant: tenant, Home: "tc-one", Pods: []*corev1.Pod{
		{
			Namespace: "tc-one", Name: "api-0", UID: "0",
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: api}}},
			Status: corev1.PodStatus{PodIP: "127.0.0.1", ContainerStatuses: []corev1.ContainerStatus{{
				Name: api, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}},
				LastTerminationState: corev1.ContainerState{Terminated: killed},
			}}},
		},
		{Namespace: "tc-one", Name: "api-1", UID: "1"},
	}}
}

func observed(c source.Component) *model.Observed {
	size := model.Size{Limits: model.Amounts{CPU: 400, Memory: 512 << 20}}
	o := &model.Observed{
		Now: time.Now(), Component: api, Replicas: 2, Size: size, Grown: time.Now(), Foreign: "somebody", Stuck: "stuck",
		Kills: []model.Kill{{Pod: "api-1", Container: "before", At: time.Now().Add(-time.Hour), Limit: 256 << 20}},
		Last:  model.PastDecision{Decision: model.Up, To: size}, Nodes: []model.Node{{Name: "n1"}}, Moves: []time.Time{time.Now()},
	}
	for _, pod := range c.Pods {
		o.Pods = append(o.Pods, model.Pod{Name: pod.Name, Node: "n1", Size: size, Actual: size, Running: true, Throttled: -1})
	}
	return o
}

// start the source, and end it with the test.
func start(t *testing.T, s source.Source) (stop func() error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Start(ctx, func() {}) }()
	t.Cleanup(cancel)
	return func() error {
		cancel()
		return <-ended
	}
}

func neverWaits(t *testing.T, s source.Source) {
	start(t, s)
	looked := make(chan struct{})
	go func() {
		defer close(looked)
		for range 100 {
			s.Look(component(), observed(component()))
		}
	}()
	select {
	case <-looked:
	case <-time.After(10 * time.Second):
		t.Error("looking waits for an API that does not answer")
	}
}

func changesNothing(t *testing.T, s source.Source) {
	c := component()
	o, before := observed(c), observed(c)
	before.Now, before.Grown, before.Moves, before.Kills[0].At = o.Now, o.Grown, o.Moves, o.Kills[0].At
	pods := []*corev1.Pod{c.Pods[0].DeepCopy(), c.Pods[1].DeepCopy()}
	s.Look(c, o)
	if !reflect.DeepEqual(c.Pods, pods) {
		t.Errorf("the pods were changed")
	}
	if len(o.Kills) == 0 || o.Kills[0] != before.Kills[0] {
		t.Errorf("a kill that was known is gone: %+v", o.Kills)
	}
	o.Kills, o.Metrics, o.Probe, o.Fleet = before.Kills, before.Metrics, before.Probe, before.Fleet // what sources fill in
	for i := range o.Pods {
		pod, was := &o.Pods[i], &before.Pods[i]
		pod.Usage, pod.Reading, pod.Throttled, pod.Throttling = was.Usage, was.Reading, was.Throttled, was.Throttling
	}
	if !reflect.DeepEqual(o, before) {
		t.Errorf("what was observed is\n%+v, and was\n%+v", o, before)
	}
}

func saysTheSame(t *testing.T, s source.Source) {
	c := component()
	once, twice := observed(c), observed(c)
	twice.Now, twice.Grown, twice.Moves, twice.Kills[0].At = once.Now, once.Grown, once.Moves, once.Kills[0].At
	s.Look(c, once)
	s.Look(c, twice)
	if !reflect.DeepEqual(once, twice) {
		t.Errorf("the second time it says\n%+v, the first time\n%+v", twice, once)
	}
	s.Look(c, twice)
	if !reflect.DeepEqual(once, twice) {
		t.Errorf("looking again at what it has said already adds to it: %+v", twice)
	}
}

func unknownIsNotZero(t *testing.T, s source.Source) {
	c := component()
	o := observed(c)
	s.Look(c, o)
	for _, pod := range o.Pods {
		if len(pod.Usage)+len(pod.Throttling) > 0 || pod.Throttled >= 0 || !pod.Reading.At.IsZero() {
			t.Errorf("%s, of which nothing was heard, is told as %+v", pod.Name, pod)
		}
	}
	if o.Probe.Asked && o.Probe.Unknown == "" {
		t.Errorf("a tenant that was never asked is told as %+v", o.Probe)
	}
	none := observed(source.Component{})
	s.Look(source.Component{Container: api}, none)
	if len(none.Kills) != 1 {
		t.Errorf("of no pods it says %+v", none.Kills)
	}
}

func endsWithItsContext(t *testing.T, s source.Source) {
	stop := start(t, s)
	s.Look(component(), observed(component())) // so that somebody is asked, who does not answer
	if err := stop(); err != nil {
		t.Errorf("it ended with %v", err)
	}
}
