package probes

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// stage is a source, and one server for all tenants that it probes on the scenario's command.
type stage struct {
	*Source
	client.Reader
	clock    *clocktesting.FakeClock
	address  string
	secret   *corev1.Secret
	owner    types.NamespacedName // the tenant in the Secret's labels
	requests atomic.Int32
	keyless  bool              // the Secret is gone
	instead  map[string]string // answers to questions that are not answered well
	told     string            // of outages
}

func newStage(t *testing.T) *stage {
	st := &stage{}
	server := httptest.NewTLSServer(st)
	t.Cleanup(server.Close)
	st.address = server.Listener.Addr().String()
	private, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	must(t, err)
	own := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}) // good for both sides, and their authority
	st.secret = &corev1.Secret{Data: map[string][]byte{"tls.crt": own, "tls.key": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), "ca.crt": own}}
	return st
}

// Get reads the Secret with which tenants are asked.
func (st *stage) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	if st.keyless {
		return errors.New("there is none")
	}
	st.secret.DeepCopyInto(into.(*corev1.Secret))
	into.SetLabels(map[string]string{v1alpha1.FleetLabel: st.owner.Namespace, v1alpha1.TenantLabel: st.owner.Name})
	return nil
}

// well is a good answer to every question.
const well = `200 {"type":"BOOKMARK","object":{"metadata":{"annotations":{"k8s.io/initial-events-end":"true"}}}}`

func (st *stage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	st.requests.Add(1)
	for _, q := range allRequests {
		if q.method != r.Method || q.path != r.RequestURI {
			continue
		}
		says := cmp.Or(st.instead[q.name], well)
		if says == "late" {
			st.clock.Step(2 * slowThreshold)
			says = well
		}
		status, body, _ := strings.Cut(says, " ")
		code, _ := strconv.Atoi(status)
		w.WriteHeader(code)
		_, _ = io.WriteString(w, body)
	}
}

// commands of the scenario files.
var commands = map[string]func(*testing.T, *stage, *datadriven.TestData) string{
	// fleet N: tenants t0, t1, ..., and why nothing is made smaller in a fleet that was never counted.
	"fleet": func(t *testing.T, st *stage, d *datadriven.TestData) string {
		n, err := strconv.Atoi(d.CmdArgs[0].Key)
		must(t, err)
		st.clock = clocktesting.NewFakeClock(start)
		st.Source = fleet(t, n, st.clock)
		st.secrets, st.onOutage = st, func(f model.Fleet) { st.told = fmt.Sprintf("outage: %t\n", f.Outage) }
		for _, one := range st.known {
			one.address, one.namespace = st.address, "tc-demo"
		}
		return st.plain().ScaleDownBlockedReason()
	},
	// ask all|TENANT [keyless]: now. Lines QUESTION: late|STATUS [BODY] are what is not answered well; keyless if the Secret for that is gone.
	"ask": func(t *testing.T, st *stage, d *datadriven.TestData) string {
		st.keyless, st.instead = d.HasArg("keyless"), map[string]string{}
		for line := range strings.Lines(d.Input) {
			name, says, _ := strings.Cut(strings.TrimSpace(line), ": ")
			st.instead[name] = says
		}
		for name, one := range st.known {
			if whom := d.CmdArgs[0].Key; whom == "all" || whom == name.Name {
				st.owner = name
				st.probe(t.Context(), one)
			}
		}
		return ""
	},
	"after": func(t *testing.T, st *stage, d *datadriven.TestData) string {
		step, err := time.ParseDuration(d.CmdArgs[0].Key)
		must(t, err)
		st.clock.Step(step)
		return ""
	},
	// look TENANT: what is known of it now.
	"look": func(_ *testing.T, st *stage, d *datadriven.TestData) string {
		o := model.Observed{Now: st.clock.Now()}
		st.Look(source.Component{Tenant: types.NamespacedName{Namespace: "fleet", Name: d.CmdArgs[0].Key}}, &o)
		return describe(&o.Probe)
	},
	// pressing: tenants that should be reconciled at once.
	"pressing": func(_ *testing.T, st *stage, _ *datadriven.TestData) string {
		_, tenants := st.Pressing()
		return fmt.Sprint(tenants)
	},
	// count: how the fleet is now, and whether an outage has begun or ended.
	"count": func(_ *testing.T, st *stage, _ *datadriven.TestData) string {
		st.told = ""
		st.evaluateFleet()
		f := st.plain()
		return fmt.Sprintf("%s%d of %d fail, %d unknown\n%s", st.told, f.Failing, f.Tenants, f.Unknown, f.ScaleDownBlockedReason())
	},
}

// plain is the result while no tenant is observed.
func (st *stage) plain() *model.Fleet {
	var o model.Observed
	st.Look(source.Component{}, &o)
	return &o.Fleet
}

func describe(p *model.Probe) string {
	does := "answers"
	switch {
	case p.New:
		return "new: " + p.Unknown
	case p.Unknown != "":
		return "unknown: " + p.Unknown
	case p.Failing:
		does = "fails " + p.Says
	case p.Slow:
		does = "answers slowly"
	}
	return fmt.Sprintf("%s; since %s, asked at %s", does, p.Since.Sub(start), p.At.Sub(start))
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

func TestAnotherTenantsCredentialsAreNotUsed(t *testing.T) {
	const refused = "not using Secret cluster-scaler-probes: namespace tc-demo lacks the tenant's labels"
	for owner, want := range map[types.NamespacedName]string{
		key(0): "", key(1): refused, {Namespace: "other", Name: "t0"}: refused, {}: refused,
	} {
		st := newStage(t)
		s := fleet(t, 1, clocktesting.NewFakeClock(start))
		s.secrets, st.owner = st, owner
		one := s.known[key(0)]
		one.address, one.namespace = st.address, "tc-demo"
		s.probe(t.Context(), one)
		if sent := st.requests.Load(); one.probe.Unknown != want || (sent > 0) != (want == "") {
			t.Errorf("with the Secret of %s: %d requests, and the result %+v", owner, sent, one.probe)
		}
	}
}
