package kubelets

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
)

// stage is a source, and a kubelet that it scrapes on the scenario's command.
type stage struct {
	*Source
	clock *clocktesting.FakeClock
	text  string // empty if it is gone
}

func newStage(t *testing.T) *stage {
	st := &stage{clock: clocktesting.NewFakeClock(noon)}
	server := httptest.NewTLSServer(st)
	t.Cleanup(server.Close)
	address := server.Listener.Addr().(*net.TCPAddr)
	trust := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
	trust.RootCAs.AddCert(server.Certificate())
	token := &Token{bearer: "t", issuedAt: noon.Add(24 * time.Hour)} // good until after the end
	st.Source = New(fixed{node: at(address.IP.String(), int32(address.Port))}, token, trust, st.clock, exposition.NewBudget(1<<30))
	return st
}

func (st *stage) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if st.text == "" {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	fmt.Fprint(w, st.text)
}

// commands of the scenario files.
var commands = map[string]func(*testing.T, *stage, *datadriven.TestData) string{
	// says: the kubelet's metrics, read now.
	"says": func(t *testing.T, st *stage, d *datadriven.TestData) string { return st.asked(t, d.Input+"\n") },
	// gone: it does not answer, now.
	"gone": func(t *testing.T, st *stage, _ *datadriven.TestData) string { return st.asked(t, "") },
	"after": func(t *testing.T, st *stage, d *datadriven.TestData) string {
		step, err := time.ParseDuration(d.CmdArgs[0].Key)
		if err != nil {
			t.Fatal(err)
		}
		st.clock.Step(step)
		return ""
	},
	// reclaim: the memory of kube-apiserver-1, which has a limit of 512Mi, and whether that needs a reconcile.
	"reclaim": func(_ *testing.T, st *stage, _ *datadriven.TestData) string {
		pod := &corev1.Pod{Namespace: "tc-demo", Name: "kube-apiserver-1"}
		o := model.Observed{Now: st.clock.Now(), Pods: []model.Pod{{Running: true, Node: "node-1"}}}
		o.Pods[0].Actual.Limits.Memory = 512 << 20
		st.Look(source.Component{Container: "kube-apiserver", Pods: []*corev1.Pod{pod}, NearLimitPercent: 90}, &o)
		r := o.Pods[0].Reclaim
		if r.At.IsZero() {
			return "not known"
		}
		alarms, _ := st.Pressing()
		return fmt.Sprintf("%dMi, %d faults/s, %d hits/s, stalled %d%%, alarms %v", r.WorkingSet>>20, r.MajorFaults, r.LimitHits, r.StalledPercent, alarms)
	},
	// wait: the share of time in which kube-apiserver-1 waits for CPU.
	"wait": func(_ *testing.T, st *stage, _ *datadriven.TestData) string {
		pod := &corev1.Pod{Namespace: "tc-demo", Name: "kube-apiserver-1"}
		o := model.Observed{Now: st.clock.Now(), Pods: []model.Pod{{Running: true, Node: "node-1"}}}
		o.Pods[0].Actual.Limits.Memory = 512 << 20
		st.Look(source.Component{Container: "kube-apiserver", Pods: []*corev1.Pod{pod}, NearLimitPercent: 90}, &o)
		return fmt.Sprintf("%d%%", o.Pods[0].CPUWait)
	},
	// look [unlimited]: the current and earlier throttling of kube-apiserver-1, oldest first. By default it has a CPU limit.
	"look": func(_ *testing.T, st *stage, d *datadriven.TestData) string {
		limit := int64(400)
		if d.HasArg("unlimited") {
			limit = 0
		}
		pod := look(st.Source, limit)
		if pod.Throttled < 0 {
			return "not known"
		}
		return fmt.Sprintf("%d%% [%s]", pod.Throttled, words(pod.Throttling))
	},
}

func (st *stage) asked(t *testing.T, text string) string {
	st.text = text
	if _, err := st.scrapeNode(t.Context(), "node-1"); err != nil {
		return err.Error()
	}
	return ""
}

func words(all []model.Throttle) string {
	var said []string
	for _, s := range all {
		said = append(said, fmt.Sprintf("%d%% of %s", s.Percent, s.Over))
	}
	return strings.Join(said, ", ")
}

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		st := newStage(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			command, ok := commands[d.Cmd]
			if !ok {
				d.Fatalf(t, "there is no such command")
			}
			return command(t, st, d)
		})
	})
}
