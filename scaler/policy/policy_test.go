package policy

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// leaves returns the paths of all fields of a kind, in order.
func leaves(of reflect.Type, path string) (all []string) {
	if of.Kind() != reflect.Struct { // what may be left out is a pointer
		return []string{path}
	}
	for i := range of.NumField() {
		name, _, _ := strings.Cut(of.Field(i).Tag.Get("json"), ",")
		all = append(all, leaves(of.Field(i).Type, strings.TrimPrefix(path+"."+name, "."))...)
	}
	return all
}

func TestEveryFieldOfTheAPIIsListed(t *testing.T) {
	want := append(leaves(reflect.TypeFor[v1alpha1.ComponentMode](), "mode"), leaves(reflect.TypeFor[v1alpha1.ComponentPolicy](), "")...)
	var got []string
	for _, f := range allFields {
		got = append(got, f.name)
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("fields are\n%q, and the API has\n%q", got, want)
	}
}

func TestEveryFieldCanBeAppliedAndFormatted(t *testing.T) {
	var spec struct {
		Mode   v1alpha1.ComponentMode
		Policy v1alpha1.ComponentPolicy
	}
	setAll(reflect.ValueOf(&spec).Elem())
	for _, f := range fieldsOf(&settings{mode: &spec.Mode, ComponentPolicy: &spec.Policy}, &model.Policy{}) {
		before := f.format()
		f.apply()
		if !f.isSet() || f.format() == before {
			t.Errorf("%s stays %s", f.name, before)
		}
	}
}

// setAll gives every field a value other than zero.
func setAll(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[resource.Quantity]():
		v.Set(reflect.ValueOf(resource.MustParse("1")))
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setAll(v.Elem())
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setAll(v.Index(0))
	case kind == reflect.Struct:
		for i := range v.NumField() {
			setAll(v.Field(i))
		}
	case kind == reflect.String:
		v.SetString("x")
	case kind == reflect.Bool:
		v.SetBool(true)
	default:
		v.SetInt(1)
	}
}

// A selector is read as Kubernetes reads it, also where it is mistyped.
func TestSelectorsAreThoseOfKubernetes(t *testing.T) {
	d := rand.New(rand.NewPCG(7, 7))
	word := func(of ...string) string { return of[d.IntN(len(of))] }
	odd := func() (text string) {
		for range d.IntN(5) {
			text += word("a", "B", "1", "-", "_", ".", "/", ",")
		}
		return text
	}
	matched := 0
	for range 20_000 {
		s, has := &metav1.LabelSelector{MatchLabels: map[string]string{}}, map[string]string{}
		for range d.IntN(3) {
			has[word("a", "b", "c")] = word("1", "2", "")
		}
		for range d.IntN(2) {
			s.MatchLabels[word("a", "b", "c", odd())] = word("1", "2", "", odd())
		}
		for range d.IntN(3) {
			r := metav1.LabelSelectorRequirement{Key: word("a", "b", "c", odd()), Operator: metav1.LabelSelectorOperator(word("In", "NotIn", "Exists", "DoesNotExist", "in"))}
			for range d.IntN(3) {
				r.Values = append(r.Values, word("1", "2", "", odd()))
			}
			s.MatchExpressions = append(s.MatchExpressions, r)
		}
		want := false
		if theirs, err := metav1.LabelSelectorAsSelector(s); err == nil {
			want = theirs.Matches(labels.Set(has))
		}
		if got := selects(s, has); got != want {
			t.Fatalf("%+v selects %v: %t, want %t", s, has, got, want)
		}
		if want {
			matched++
		}
	}
	if matched < 1000 {
		t.Errorf("only %d matched", matched)
	}
}

// A sweep asks for four components of ten thousand ClusterScalers.
func BenchmarkOf(b *testing.B) {
	percent := v1alpha1.Percent(30)
	for _, n := range []int{0, 3, 30} {
		b.Run(fmt.Sprintf("%d policies", n), func(b *testing.B) {
			all := make([]v1alpha1.ScalingPolicy, n)
			for i := range all {
				all[i].Namespace, all[i].Name = v1alpha1.SystemNamespace, fmt.Sprint("p", i)
				all[i].Spec.Defaults.ScaleDown.BelowPercent = &percent
				if i > 2 {
					all[i].Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"tier": fmt.Sprint(i)}}
				}
			}
			cs := &v1alpha1.ClusterScaler{Labels: map[string]string{"tier": "5"}}
			b.ReportAllocs()
			for b.Loop() {
				l := For(model.Policy{}, cs, all)
				for _, c := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
					l.Of(c)
				}
			}
		})
	}
}
