package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	fleetqueue "github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// tenant is one hosted control plane and its ClusterScaler.
type tenant struct {
	name       string
	components []*component
}

// component is a control plane component: its stored spec and status, its pods, and the scaler's view of them.
type component struct {
	name          string                // tenant/component
	kind          string                // the component's name alone, such as etcd
	peer          *component            // etcd for an API server, and the other way round
	servesLists   bool                  // true for etcd and the API server, which need memory headroom for large lists
	group         string                // its group for the scale-down budgets
	queued        *fleetqueue.Candidate // set while a scale-down waits in the fleet's queue
	lastDownIndex int                   // index of its last scale-down in queue.history.Downs
	quorum        bool
	policy        model.Policy
	initial       model.Size // the size that the user declared, before any decision of the scaler
	size          model.Size // in the spec
	resized       time.Time  // when size last changed
	restartedAt   time.Time  // when a restart was last requested
	replicas      int
	pods          []*pod
	podsCreated   int
	volumeNodes   map[int]*node // by member number; only for a quorum
	cpu, memory   load
	goMemLimit    bool // its GOMEMLIMIT is fixed when a pod is created

	status      model.Observed // what the scaler has persisted in its status and records
	recommender recommenderState
	cachedPods  []cachedPod
	truth       groundTruth
	records     map[recordKey]bool
}

type cachedPod struct {
	model.Pod
	kills []model.Kill
}

// presets are the initial sizes, as in operators/tenantcluster/plan.
var presets = []struct {
	name                           string
	cpu, request, limit            int64 // millicores, MiB, MiB
	quorum, goMemLimit, replicated bool
}{
	{"etcd", 50, 96, 512, true, true, true},
	{"kube-apiserver", 100, 320, 1024, false, true, true},
	{"kube-controller-manager", 30, 96, 512, false, false, false},
	{"kube-scheduler", 20, 64, 256, false, false, false},
}

func newFleet(config Config) *fleet {
	span := time.Duration(config.Days) * 24 * time.Hour
	f := &fleet{
		config: config, random: rand.New(rand.NewPCG(config.Seed, 11)), now: startTime, end: startTime.Add(span),
		settled: startTime.Add(span * 3 / 5), nodesByName: map[string]*node{}, queue: newQueue(), report: &Report{Holds: map[string]int{}},
	}
	if config.Seasons { // Periodic loads never become constant.
		f.settled = f.end
	}
	f.convergeBy = f.settled.Add(settlingTime)
	f.addNodes(config)
	for i := range config.Tenants {
		f.tenants = append(f.tenants, f.newTenant(i))
	}
	return f
}

// addNodes creates nodes that fit any size, or small ones if config.Crowded is set.
func (f *fleet) addNodes(config Config) {
	nodeSize, count := model.Amounts{CPU: 64_000, Memory: 256 << 30}, max(config.Tenants, 3)
	if config.Crowded {
		nodeSize, count = model.Amounts{CPU: 1_000, Memory: 6 << 30}, (config.Tenants+1)/2
	}
	for i := range count {
		n := &node{name: fmt.Sprintf("n%d", i), allocatable: nodeSize, capacity: nodeSize}
		n.neighbors, n.reportsUsage, n.reportsPressure = f.newNeighbors(), !f.oneIn(5), f.oneIn(2)
		if config.Refusals && f.oneIn(3) { // The kubelet accepts less than the Node reports.
			n.capacity.Memory = 1 << 30
		}
		f.nodes, f.nodesByName[n.name] = append(f.nodes, n), n
	}
}

func (f *fleet) newTenant(i int) *tenant {
	t, spec := &tenant{name: fmt.Sprintf("t%d", i)}, f.randomSpec()
	for _, preset := range presets {
		size := model.Size{
			Requests: model.Amounts{CPU: preset.cpu, Memory: preset.request << 20}, Limits: model.Amounts{Memory: preset.limit << 20},
		}
		if f.oneIn(10) { // Guaranteed QoS
			size.Limits.CPU, size.Requests.Memory = size.Requests.CPU, size.Limits.Memory // requests equal limits
		}
		baseSize := size // Loads are relative to this.
		initial := size
		if f.config.Shrinks { // Start oversized, by earlier scale-ups or by the user's choice.
			size = scaled(size, 1+f.random.Int64N(maxOversizeFactor))
			if f.oneIn(4) {
				initial = size
			}
		}
		c := &component{
			name: t.name + "/" + preset.name, group: []string{"even", "odd"}[i%2], quorum: preset.quorum, size: size,
			policy: policyOf(spec, preset.name), kind: preset.name, initial: initial, servesLists: preset.replicated,
			goMemLimit: f.config.Restarts && preset.goMemLimit, records: map[recordKey]bool{}, volumeNodes: map[int]*node{},
		}
		if f.config.Seasons {
			f.setSeasonalLoads(c, baseSize)
		} else {
			c.memory = newLoad(f.random, f.settled, (0.2+0.5*f.random.Float64())*float64(baseSize.Limits.Memory))
			c.cpu = newLoad(f.random, f.settled, (0.1+0.6*f.random.Float64())*float64(baseSize.Requests.CPU))
		}
		c.status.Profile.Unknown = "there is no WorkloadProfile of it"
		c.replicas = 1
		if preset.replicated {
			c.replicas = 1 + f.random.IntN(3)
		}
		if preset.quorum {
			c.replicas |= 1 // A quorum has an odd number of members.
		}
		for number := range c.replicas {
			c.pods = append(c.pods, f.newPod(c, number))
		}
		c.syncCache(f)
		t.components = append(t.components, c)
		f.report.Components, f.report.Pods = f.report.Components+1, f.report.Pods+c.replicas
	}
	etcd, apiServer := t.components[0], t.components[1]
	etcd.peer, apiServer.peer = apiServer, etcd
	return t
}

func policyOf(spec *v1alpha1.ClusterScalerSpec, component string) model.Policy {
	return policy.For(plan.Defaults(), &v1alpha1.ClusterScaler{Spec: *spec}, nil).Of(component).Policy
}

// maxOversizeFactor bounds the initial size in runs with scale-downs.
const maxOversizeFactor = 6

func scaled(s model.Size, n int64) model.Size {
	for _, amount := range [...]*int64{&s.Requests.CPU, &s.Requests.Memory, &s.Limits.CPU, &s.Limits.Memory} {
		*amount *= n
	}
	return s
}

func (f *fleet) setSeasonalLoads(c *component, baseSize model.Size) {
	c.memory = newSeasonalLoad(f.random, f.settled, (0.2+0.8*f.random.Float64())*float64(baseSize.Limits.Memory))
	c.cpu = newSeasonalLoad(f.random, f.settled, (0.2+0.8*f.random.Float64())*float64(baseSize.Requests.CPU))
}

// randomSpec returns a ClusterScaler spec that has one common customization, chosen at random, or none.
func (f *fleet) randomSpec() *v1alpha1.ClusterScalerSpec {
	spec := &v1alpha1.ClusterScalerSpec{}
	if f.config.Shrinks && !f.oneIn(3) { // the others keep the default, a dry run
		spec.Mode.Down = v1alpha1.ModeAuto
	}
	if f.config.Follows { // Requests track the daily load.
		spec.Defaults.Follow.Enabled = &f.config.Follows
	}
	switch f.random.IntN(12) {
	case 0:
		spec.Mode.Up = v1alpha1.ModeDryRun
	case 1:
		spec.Mode.Up = v1alpha1.ModeOff
	case 2:
		until := metav1.NewTime(startTime.Add(time.Duration(f.random.Int64N(int64(f.settled.Sub(startTime))))))
		spec.Pause = &v1alpha1.Pause{Reason: "maintenance", Until: &until}
	case 3:
		spec.Defaults.Bounds.Max.Memory = resource.NewQuantity(1<<30+f.random.Int64N(4<<30), resource.BinarySI)
		spec.Defaults.Bounds.Max.CPU = resource.NewMilliQuantity(50+f.random.Int64N(1000), resource.DecimalSI)
	case 4:
		spec.Defaults.Estimators.OOM.FactorsPercent = []v1alpha1.Percent{200}
		spec.Defaults.Cooldown.Up = &metav1.Duration{Duration: 10 * time.Minute}
	case 5:
		spec.Defaults.Estimators.Utilization.Enabled = new(false)
	case 6, 7:
		spec.Defaults.Sources.CPU.AbovePercent = new(v1alpha1.Percent(80))
		spec.Defaults.ScaleDown.BelowPercent = new(v1alpha1.Percent(40))
	}
	return spec
}
