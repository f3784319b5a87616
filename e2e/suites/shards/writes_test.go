package shards

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const (
	accountPrefix = "system:serviceaccount:" + install.Namespace + ":"
	podNameKey    = "authentication.kubernetes.io/pod-name"
)

// Events are left out, because they are sent in the background.
const webhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: %s}
webhooks:
- name: writes.e2e.metapilot.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Fail
  clientConfig: {url: %q, caBundle: %q}
  rules:
  - {apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"], operations: [CREATE, UPDATE, DELETE]}
  namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [%s]}]}
  matchConditions:
  - {name: controller, expression: "request.userInfo.username.startsWith('%s')"}
  - {name: not-an-event, expression: "request.resource.resource != 'events'"}
`

// writeLog is an admission webhook that admits everything, and notes which pods write for which tenant.
type writeLog struct {
	tenants []*hosted.Tenant

	mu    sync.Mutex
	turns map[writeKey][]turn
}

type writeKey struct{ controller, tenant string }

// turn is a run of writes by one pod.
type turn struct{ pod, firstWrite string }

func recordWrites(s *scenario.Scenario, tenants ...*hosted.Tenant) *writeLog {
	s.Helper()
	host := network.HostAddress.String()
	certificate, key, err := cert.GenerateSelfSignedCertKey(host, nil, nil)
	if err != nil {
		s.Fatal(err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		s.Fatal(err)
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		s.Fatal(err)
	}
	log := &writeLog{tenants: tenants, turns: map[writeKey][]turn{}}
	server := &httptest.Server{
		Listener: listener, Config: &http.Server{Handler: log}, TLS: &tls.Config{Certificates: []tls.Certificate{pair}},
	}
	server.StartTLS()
	s.Cleanup(server.Close)

	namespaces := []string{s.Namespace}
	for _, tc := range tenants {
		namespaces = append(namespaces, tc.Home)
	}
	s.Apply(fmt.Sprintf(webhook, s.Namespace, server.URL, base64.StdEncoding.EncodeToString(certificate),
		strings.Join(namespaces, ", "), accountPrefix))
	s.Cleanup(func() {
		webhooks := s.Client.AdmissionregistrationV1().ValidatingWebhookConfigurations()
		if err := webhooks.Delete(context.WithoutCancel(s.Context()), s.Namespace, metav1.DeleteOptions{}); err != nil {
			s.Error(err)
		}
	})
	return log
}

func (l *writeLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "not an AdmissionReview", http.StatusBadRequest)
		return
	}
	l.record(review.Request)
	review.Request, review.Response = nil, &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(review) // The API server reports a broken response.
}

func (l *writeLog) record(r *admissionv1.AdmissionRequest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	pod := strings.Join(r.UserInfo.Extra[podNameKey], ",")
	for _, tc := range l.tenants {
		if r.Namespace != tc.Home && r.Name != tc.Home && !strings.HasPrefix(r.Name, tc.Name) {
			continue
		}
		key := writeKey{strings.TrimPrefix(r.UserInfo.Username, accountPrefix), tc.Name}
		if turns := l.turns[key]; len(turns) == 0 || turns[len(turns)-1].pod != pod {
			write := fmt.Sprintln(time.Now().Format(time.StampMilli), r.Operation, r.Resource.Resource, r.SubResource, r.Name)
			l.turns[key] = append(turns, turn{pod, write})
		}
	}
}

var shardInPodName = regexp.MustCompile(`-shard-([a-z]+)-`)

// mustHaveTakenTurns checks that a tenant's writers were one pod of each of the shards, one after the other. A second
// writer would add a turn. The default shard may come first, and the recommender need not write in every turn.
func (l *writeLog) mustHaveTakenTurns(tc *hosted.Tenant, shards ...string) {
	tc.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, controller := range hosted.Programs {
		turns := l.turns[writeKey{controller, tc.Name}]
		var got []string
		for i, turn := range turns {
			if found := shardInPodName.FindStringSubmatch(turn.pod); found != nil {
				got = append(got, found[1])
			} else if i > 0 {
				got = append(got, "default")
			}
		}
		if !slices.Equal(got, shards) && (controller != hosted.WorkloadRecommender || !isSubsequence(got, shards)) {
			tc.Errorf("the %s wrote for %s from the shards %v, want %v:\n%v", controller, tc.Name, got, shards, turns)
		}
	}
}

func isSubsequence(part, whole []string) bool {
	for _, item := range whole {
		if len(part) > 0 && part[0] == item {
			part = part[1:]
		}
	}
	return len(part) == 0
}
