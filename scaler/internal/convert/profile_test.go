package convert

import (
	"reflect"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// etcdProfile returns a WorkloadProfile with the given additional conditions.
func etcdProfile(extra ...metav1.Condition) *v1alpha1.WorkloadProfile {
	q := func(s string) *resource.Quantity { return new(resource.MustParse(s)) }
	at := metav1.NewTime(noon)
	return &v1alpha1.WorkloadProfile{
		Name: "etcd",
		Status: v1alpha1.WorkloadProfileStatus{
			Algorithm: "peak-trend", LastSample: &at,
			Containers: []v1alpha1.ContainerProfile{{Name: "sidecar"}, {
				Name: "etcd",
				CPU: v1alpha1.ResourceProfile{
					Target: q("40m"), Lower: q("36m"), Upper: q("48m"), Since: &at, GapsPercent: 3, Recent: []int64{1},
				},
				Memory: v1alpha1.ResourceProfile{
					Target: q("90Mi"), Upper: q("108Mi"), Uncapped: q("95Mi"), Reason: "the peak",
					Recent: []int64{-1, 0, 80, 1 << 40},
				},
			}},
			Conditions: append([]metav1.Condition{
				{Type: v1alpha1.ReadyCondition, Status: metav1.ConditionTrue},
				{Type: v1alpha1.SourcesAnswerCondition, Status: metav1.ConditionFalse},
			}, extra...),
		},
	}
}

func TestProfileFromAPI(t *testing.T) {
	want := model.Profile{
		Name: "etcd", Algorithm: "peak-trend", LastSample: noon,
		CPU: model.Recommendation{Target: 40, Lower: 36, Upper: 48, Since: noon, Gaps: 3, Recent: []int64{1}},
		Memory: model.Recommendation{
			Target: 90 << 20, Upper: 108 << 20, Uncapped: 95 << 20, Says: "the peak", Recent: []int64{-1, 0, 80 << 20, -1},
		},
	}
	if got := ProfileFromAPI(etcdProfile(), "etcd"); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if got := ProfileFromAPI(etcdProfile(), "other"); got.Unknown != "WorkloadProfile etcd has no recommendation for "+
		"container other yet" {
		t.Errorf("unknown container: %+v", got)
	}
}

func TestImplausibleRecommendationsAreIgnored(t *testing.T) {
	for _, amount := range []string{"-1", "8E", "99999999999999999999"} {
		p := etcdProfile()
		c := &p.Status.Containers[1]
		*c.CPU.Target, *c.Memory.Target = resource.MustParse(amount), resource.MustParse(amount)
		if got := ProfileFromAPI(p, "etcd"); got.CPU.Target != 0 || got.Memory.Target != 0 {
			t.Errorf("%s is read as %d and %d", amount, got.CPU.Target, got.Memory.Target)
		}
	}
}

func TestFrozenProfile(t *testing.T) {
	for want, c := range map[string]metav1.Condition{
		"":           {Type: v1alpha1.StalledCondition, Status: metav1.ConditionFalse, Reason: "Fine", Message: "why"},
		"Gone: why":  {Type: v1alpha1.TargetFoundCondition, Status: metav1.ConditionFalse, Reason: "Gone", Message: "why"},
		"Stuck: why": {Type: v1alpha1.StalledCondition, Status: metav1.ConditionTrue, Reason: "Stuck", Message: "why"},
	} {
		if got := ProfileFromAPI(etcdProfile(c), "etcd").Frozen; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// In a container's first minutes there are samples of memory, but none of CPU.
func TestNewProfileIsNotOutOfDate(t *testing.T) {
	p := etcdProfile(metav1.Condition{
		Type: v1alpha1.ReadyCondition, Status: metav1.ConditionFalse, Reason: v1alpha1.NothingSeenReason, Message: "none for etcd cpu",
	})
	p.Status.LastSample = new(metav1.Now())
	profile, want := ProfileFromAPI(p, "etcd"), "WorkloadProfile "+p.Name+" is waiting for its first samples: none for etcd cpu"
	if got := profile.Problem(p.Status.LastSample.Time); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWeeklyPeakIsMaxForMemoryAndP95ForCPU(t *testing.T) {
	windows := func(p95, highest string) []v1alpha1.UsageWindow {
		return []v1alpha1.UsageWindow{
			{Window: "24h", P95: resource.MustParse("7"), Max: resource.MustParse("8")},
			{Window: "168h", P95: resource.MustParse(p95), Max: resource.MustParse(highest)},
		}
	}
	p := etcdProfile()
	if got := ProfileFromAPI(p, "etcd"); got.CPU.Peak != 0 || got.Memory.UpperEstimate() != 108<<20 {
		t.Errorf("without usage: %+v", got)
	}
	p.Status.Containers[1].CPU.Usage, p.Status.Containers[1].Memory.Usage = windows("300m", "2"), windows("100Mi", "512Mi")
	if got := ProfileFromAPI(p, "etcd"); got.CPU.Peak != 300 || got.Memory.Peak != 512<<20 {
		t.Errorf("with usage: %+v", got)
	}
}

func TestProfileStatisticsAndTimeAwake(t *testing.T) {
	p, since := etcdProfile(), time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	c := &p.Status.Containers[1]
	c.CPU = v1alpha1.ResourceProfile{StdDev: new(resource.MustParse("30m")), Since: &metav1.Time{Time: since}, AsleepSeconds: 11 * 3600}
	c.Memory.Usual = new(resource.MustParse("80Mi"))
	got := ProfileFromAPI(p, "etcd")
	if got.CPU.StdDev != 30 || got.Memory.Usual != 80<<20 {
		t.Errorf("got a deviation of %dm and a usual memory of %d", got.CPU.StdDev, got.Memory.Usual)
	}
	for age, thin := range map[time.Duration]bool{34 * time.Hour: true, 35 * time.Hour: false} {
		if why := got.HistoryProblem(model.CPU, since.Add(age), 24*time.Hour); (why != "") != thin {
			t.Errorf("after %v, of which 11h asleep: %q", age, why)
		}
	}
}
