package packed

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/internalversion"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/randfill"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var kinds = []reflect.Type{reflect.TypeFor[corev1.Pod](), reflect.TypeFor[v1alpha1.ClusterScaler](), reflect.TypeFor[v1alpha1.WorkloadProfile](), reflect.TypeFor[v1alpha1.ScalingRecord]()}

// Whatever an object says, it says the same when it was packed, however often, and whatever others were packed before it.
func TestObjectsComeOutAsTheyWentIn(t *testing.T) {
	c := newCodec(kinds...)
	few := []string{"", "a", "etcd", "1Gi", "a rather long reason that many objects give"}
	fill := randfill.NewWithSeed(1).NilChance(0.5).NumElements(0, 3).Funcs(
		func(q *resource.Quantity, r randfill.Continue) {
			*q = *resource.NewMilliQuantity(r.Int63n(1<<r.Intn(50)), resource.DecimalSI)
			if r.Bool() {
				*q = *resource.NewQuantity(r.Int63n(1<<40), resource.BinarySI)
			}
		},
		func(at *metav1.Time, r randfill.Continue) { *at = metav1.Unix(r.Int63n(1<<33), 0) },
		func(at *metav1.MicroTime, r randfill.Continue) {
			*at = metav1.NewMicroTime(time.Unix(r.Int63n(1<<33), r.Int63n(1e6)*1000).UTC())
		},
		func(s *string, r randfill.Continue) {
			if *s = few[r.Intn(len(few))]; r.Bool() {
				*s = r.String(20)
			}
		},
		func(*metav1.FieldsV1, randfill.Continue) {},
	)
	packedOnes := 0
	for i := range 2000 {
		kind := kinds[i%len(kinds)]
		o := reflect.New(kind)
		fill.Fill(o.Interface())
		want := o.MethodByName("DeepCopy").Call(nil)[0].Interface()
		kept := c.pack(o.Interface())
		if _, is := kept.(*object); is {
			packedOnes++
		}
		if again := c.pack(kept); again != kept {
			t.Fatal("what was packed was packed again")
		}
		for range 2 {
			if got := c.unpack(kept); !equality.Semantic.DeepEqual(got, want) {
				t.Fatalf("a %s came out as\n%+v, want\n%+v", kind, got, want)
			}
		}
	}
	if packedOnes < 1900 {
		t.Errorf("%d of 2000 objects were packed", packedOnes)
	}
}

// page of pods as an API server sends it.
func page(next string, names ...string) *corev1.PodList {
	list := &corev1.PodList{ListMeta: metav1.ListMeta{ResourceVersion: "7", Continue: next}}
	for _, name := range names {
		list.Items = append(list.Items, corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PodSpec{NodeName: "large"}})
	}
	return list
}

// paged is an API server that sends two pages, and streams no lists.
var paged = &cache.ListWatch{
	ListWithContextFunc: func(_ context.Context, o metav1.ListOptions) (runtime.Object, error) {
		if o.Continue == "" {
			return page("more", "a", "b"), nil
		}
		return page("", "c"), nil
	},
	WatchFuncWithContext: func(_ context.Context, o metav1.ListOptions) (watch.Interface, error) {
		if o.SendInitialEvents != nil {
			return nil, errors.New("this server does not stream lists")
		}
		return watch.NewFake(), nil
	},
}

// A list that comes in pages is there whole, and of no page more than what is kept.
func TestPagesArePacked(t *testing.T) {
	made := Informers(&corev1.Pod{})(paged, &corev1.Pod{}, 0, cache.Indexers{}).(*informer)
	if err := made.SetTransform(func(o any) (any, error) { o.(*corev1.Pod).Spec = corev1.PodSpec{}; return o, nil }); err != nil {
		t.Fatal(err)
	}
	go made.RunWithContext(t.Context())
	if !cache.WaitForCacheSync(t.Context().Done(), made.HasSynced) {
		t.Fatal("it was not read")
	}
	for _, name := range []string{"a", "b", "c"} {
		got, is, err := made.GetStore().GetByKey(name)
		if want := (&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}}); !is || err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is %v, %v", name, got, err)
		}
	}
	list, err := made.page(page("more", "a"))
	want := &internalversion.List{ListMeta: metav1.ListMeta{ResourceVersion: "7", Continue: "more"}, Items: []runtime.Object{made.codec.pack(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "a"}}).(*object)}}
	if err != nil || !reflect.DeepEqual(list, want) {
		t.Errorf("a page is %+v, %v, want %+v", list, err, want)
	}
}

// odd is an object that says more than can be seen of it.
type odd struct {
	metav1.ObjectMeta
	hidden int
}

func TestWhatCannotBePackedIsKept(t *testing.T) {
	c := newCodec(append(kinds, reflect.TypeFor[odd]())...)
	for _, o := range []any{&odd{hidden: 1}, &corev1.Node{}, "a text", nil} {
		if got := c.unpack(c.pack(o)); got != o {
			t.Errorf("%v came out as %v", o, got)
		}
	}
	plain := &odd{ObjectMeta: metav1.ObjectMeta{Name: "a"}}
	if got := c.unpack(c.pack(plain)); got == plain || !reflect.DeepEqual(got, plain) {
		t.Errorf("%v came out as %v", plain, got)
	}
}

// What a store has is made one after the other, in the order of keys; what goes meanwhile is left out.
func TestEachIsReadOnce(t *testing.T) {
	c := newCodec(kinds...)
	all := cache.NewIndexer(cache.MetaNamespaceKeyFunc, cache.Indexers{})
	for _, name := range []string{"c", "a", "b"} {
		if err := all.Add(c.pack(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}})); err != nil {
			t.Fatal(err)
		}
	}
	var names string
	err := EachIn(store{all, c}, func(pod *corev1.Pod) {
		if names += pod.Name; pod.Name == "a" {
			if err := all.Delete(c.pack(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "b"}})); err != nil {
				t.Error(err)
			}
		}
	})
	if err != nil || names != "ac" {
		t.Errorf("read are %q, %v", names, err)
	}
}

func TestStatusIsLeftOutOfPackedObjectsAndOthers(t *testing.T) {
	c := newCodec(kinds...)
	pod := func(name, ip string) *corev1.Pod {
		return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PodSpec{NodeName: "node"}, Status: corev1.PodStatus{PodIP: ip}}
	}
	all, whole := cache.NewIndexer(cache.MetaNamespaceKeyFunc, cache.Indexers{}), pod("b", "10.0.0.2")
	if err := errors.Join(all.Add(c.pack(pod("c", ""))), all.Add(whole), all.Add(c.pack(pod("a", "10.0.0.1")))); err != nil {
		t.Fatal(err)
	}
	got, err := WithoutStatus[corev1.Pod](store{all, c})
	if want := []corev1.Pod{*pod("a", ""), *pod("b", ""), *pod("c", "")}; err != nil || !reflect.DeepEqual(got, want) || whole.Status.PodIP == "" {
		t.Errorf("got %v, %v; the store has %v", got, err, whole)
	}
	if _, err := WithoutStatus[corev1.ConfigMap](store{all, c}); err == nil {
		t.Error("a kind that has no status loses its last field")
	}
}
