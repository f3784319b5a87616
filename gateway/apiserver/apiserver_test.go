package apiserver

import (
	"bufio"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"golang.org/x/net/websocket"
	"k8s.io/apimachinery/pkg/apis/asn1"

	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/overload/listcost"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

const (
	configMaps     = "/api/v1/namespaces/default/configmaps"
	systemMaps     = "/api/v1/namespaces/kube-system/configmaps"
	bootstrapToken = "Authorization: Bearer abcdef.0123456789abcdef"
)

// cluster is a gateway before a real API server.
type cluster struct {
	*fixture
	direct string
	token  string // header of a ServiceAccount that may do anything
}

func TestWithAPIServer(t *testing.T) {
	t.Setenv("TKE_READ_CACHE_RULE", `{"rules":[{"resource":"configmaps","userAgents":["from-env"]}]}`)
	c := startCluster(t)
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"identity", c.testIdentity}, {"sources", c.testSources}, {"rewriting", c.testRewriting},
		{"SkipLimit", c.testSkipLimit}, {"limits", c.testLimits}, {"informers", c.testInformers}, {"metrics", c.testMetrics},
		{"upgrades", c.testUpgrades}, {"audit", c.testAudit}, {"shutdown", c.testWatchAndShutdown},
	} {
		t.Run(test.name, test.run)
	}
}

func startCluster(t *testing.T) *cluster {
	f := newFixture(t)
	f.write(t, "audit.yaml", []byte("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata, verbs: [list]}]"))
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{
		"requestheader-client-ca-file": f.path("proxy-ca.crt"), "requestheader-allowed-names": "front-proxy-client",
		"requestheader-username-headers": "X-Remote-User", "requestheader-group-headers": "X-Remote-Group",
		"requestheader-uid-headers": "X-Remote-Uid", "requestheader-extra-headers-prefix": "X-Remote-Extra-",
		"enable-bootstrap-token-auth": "true", "kubelet-preferred-address-types": "InternalIP",
		"audit-policy-file": f.path("audit.yaml"), "audit-log-path": f.path("audit.log"),
	}})
	c := &cluster{fixture: f, direct: strings.TrimSuffix(env.Config.Host, "/")}
	f.write(t, "upstream-ca.crt", env.Config.CAData)
	f.start(t, c.direct, "--upstream-ca-file", f.path("upstream-ca.crt"))
	c.trustFixtureCA(t, env)

	f.mustSend(t, "POST", "/api/v1/namespaces/default/serviceaccounts", `{"metadata":{"name":"app"}}`)
	f.mustSend(t, "POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", `{"metadata":{"name":"app"},
		"roleRef":{"kind":"ClusterRole","name":"cluster-admin"},
		"subjects":[{"kind":"ServiceAccount","namespace":"default","name":"app"}]}`)
	f.mustSend(t, "POST", "/api/v1/namespaces/kube-system/secrets", `{"metadata":{"name":"bootstrap-token-abcdef"},
		"type":"bootstrap.kubernetes.io/token","stringData":{"token-id":"abcdef","token-secret":"0123456789abcdef",
		"usage-bootstrap-authentication":"true"}}`)
	var request struct{ Status struct{ Token string } }
	decode(t, f.mustSend(t, "POST", "/api/v1/namespaces/default/serviceaccounts/app/token", "{}"), &request)
	c.token = "Authorization: Bearer " + request.Status.Token
	for i := range 5 {
		f.mustSend(t, "POST", configMaps, fmt.Sprintf(`{"metadata":{"name":"cm-%d","labels":{"a":"b"}},"data":{"a":%q}}`,
			i, strings.Repeat("x", 300<<10)))
	}
	eventually(t, "the tokens work", func() bool {
		_, user := f.gateway.tokens.lookup(request.Status.Token, true)
		return user != "" && f.get(t, f.client(nil), "/api/v1/nodes/", c.token).code == 200 &&
			f.get(t, f.client(nil), "/api", bootstrapToken).code == 200 && f.gateway.aggregated.Load() != nil
	})
	return c
}

// trustFixtureCA makes the API server accept the same certificates as the gateway, so that both can be compared.
func (c *cluster) trustFixtureCA(t *testing.T, env *testenv.Env) {
	file := env.ControlPlane.APIServer.CertDir + "/client-cert-auth-ca.crt"
	if err := os.WriteFile(file, slices.Concat(must(os.ReadFile(file)), c.ca.Cert), 0o600); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the API server reloads its client CA", func() bool {
		direct := c.directly(c.clientFor("admin", "system:masters"))
		return send(t, direct, "GET", c.direct+"/api", "").code == 200
	})
}

func (c *cluster) directly(client *http.Client) *http.Client {
	transport := client.Transport.(*http.Transport).Clone()
	transport.TLSClientConfig.RootCAs = x509.NewCertPool()
	transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(must(os.ReadFile(c.path("upstream-ca.crt"))))
	return &http.Client{Transport: transport}
}

func decode(t *testing.T, text string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%v in %.300s", err, text)
	}
}

func (c *cluster) clientWithUID(uids ...string) *http.Client {
	ca := must(tls.X509KeyPair(c.ca.Cert, c.ca.Key))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(7), Subject: pkix.Name{CommonName: "bob"}, NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, uid := range uids {
		template.Subject.ExtraNames = append(template.Subject.ExtraNames, pkix.AttributeTypeAndValue{Type: asn1.X509UID(), Value: uid})
	}
	key := ca.PrivateKey.(*ecdsa.PrivateKey)
	der := must(x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(), key))
	return c.client(&pki.Pair{Cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), Key: c.ca.Key})
}

// The API server must see the same user through the gateway as it does directly.
func (c *cluster) testIdentity(t *testing.T) {
	forged := []string{
		"X-Remote-User: root", "X-Remote-Group: system:masters", "X-Remote-Uid: 0", "x-remote-extra-a%2Fb: c",
	}
	foreign := c.client(new(issue(newCA("other"), pki.Request{CommonName: "admin", Client: true})))
	whoAmI := func(client *http.Client, url string, headers []string) string {
		r := send(t, client, "POST", url+"/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}", headers...)
		var review struct{ Status, Message any }
		decode(t, r.body, &review)
		return fmt.Sprint(r.code, review)
	}
	for _, test := range []struct {
		want    string
		client  *http.Client
		headers []string
	}{
		{"X509SHA256=", c.clientFor("bob", "dev", "a,b", "grüne"), forged},
		{"uid:42", c.clientWithUID("42"), nil},
		{"401", c.clientWithUID("1", "2"), nil},
		{"username:alice", c.alice, []string{c.token}},
		{"username:carol", c.alice, []string{"Impersonate-User: carol", "Impersonate-Group: dev"}},
		{"cannot impersonate", c.clientFor("bob"), []string{"Impersonate-User: admin"}},
		{"default:app", c.client(nil), append([]string{c.token}, forged...)},
		{"system:bootstrap:abcdef", c.client(nil), []string{bootstrapToken}},
		{"system:anonymous", c.client(nil), forged},
		{"401", c.client(nil), []string{"Authorization: Bearer wrong"}},
		{"401", foreign, nil},
		{"401", foreign, []string{"Authorization: Basic YTpi"}},
		{"default:app", foreign, []string{c.token}},
	} {
		got, direct := whoAmI(test.client, c.url, test.headers), whoAmI(c.directly(test.client), c.direct, test.headers)
		if got != direct || !strings.Contains(got, test.want) {
			t.Errorf("want %q; through the gateway:\n%s\ndirectly:\n%s", test.want, got, direct)
		}
	}
	proxy := c.client(new(issue(c.proxyCA, pki.Request{CommonName: "front-proxy-client", Client: true})))
	for name, client := range map[string]*http.Client{"padded group": c.clientFor("bob", " system:masters"), "proxy": proxy} {
		if r := c.get(t, client, "/api", forged...); r.code != 401 {
			t.Errorf("%s: got %d, want 401", name, r.code)
		}
	}
	if r := c.get(t, c.client(nil), "/livez"); r.code != 200 {
		t.Errorf("anonymous /livez: %d %s", r.code, r.body)
	}
}

func (c *cluster) rewritten(t *testing.T, path string, headers ...string) bool {
	t.Helper()
	r := c.get(t, c.alice, path, append(headers, "Accept: application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io")...)
	if r.code == 0 {
		t.Fatal(r.body)
	}
	return strings.Contains(r.header.Get("Warning"), "resourceVersion=0")
}

func (c *cluster) testSources(t *testing.T) {
	configMap := func(rules string) string {
		return fmt.Sprintf(`{"metadata":{"name":%q},"data":{"readcache":%q}}`, configMapName, rules)
	}
	applies := func(agent string) bool { return c.rewritten(t, configMaps, "User-Agent: "+agent+"/1.0") }
	c.mustSend(t, "POST", systemMaps, configMap(`{"rules":[{"resource":"configmaps","userAgents":["okhttp"]}]}`))
	eventually(t, "the ConfigMap applies", func() bool { return applies("okhttp") })
	c.mustSend(t, "PUT", systemMaps+"/"+configMapName, configMap(`{"rules":[{"resource":"Pods"}]}`))
	eventually(t, "the error is named", func() bool {
		return strings.Contains(fmt.Sprint(c.gateway.status().Errors), `readcache: rules[0]: resource "Pods"`)
	})
	if !applies("okhttp") || !applies("from-env") || applies("curl") {
		t.Error("the union of the environment and the last valid ConfigMap does not apply")
	}
	c.mustSend(t, "DELETE", systemMaps+"/"+configMapName, "")
	eventually(t, "the rules are gone", func() bool { return !applies("okhttp") && len(c.gateway.status().Errors) == 0 })
}

func (c *cluster) testRewriting(t *testing.T) {
	c.setRules(t, `{"rules":[{"name":"all","action":"ReadCache","resource":"*"}]}`)
	c.mustSend(t, "POST", "/apis/apiregistration.k8s.io/v1/apiservices", `{"metadata":{"name":"v1.example.org"},"spec":{
		"group":"example.org","version":"v1","groupPriorityMinimum":1,"versionPriority":1,
		"service":{"namespace":"default","name":"none"}}}`)
	if c.rewritten(t, "/apis/example.org/v1/things") {
		t.Error("a list of an API that was just registered is rewritten")
	}
	eventually(t, "the gateway knows both APIServices", func() bool { // It reads them from the watch cache.
		probe := &Gateway{client: c.gateway.client}
		probe.loadAggregatedAPIs(t.Context())
		c.gateway.aggregated.Store(probe.aggregated.Load())
		return probe.isAggregated(&collection{group: "example.org", version: "v1"}) &&
			probe.hasWatchCache(&collection{group: "apps", version: "v1"})
	})
	for request, want := range map[string]bool{
		configMaps:                              true,
		configMaps + "?labelSelector=a&limit=0": true,
		"/apis/apps/v1/deployments":             true,
		configMaps + "?limit=2":                 false,
		configMaps + "?resourceVersion=1":       false,
		configMaps + "?continue=x":              false,
		configMaps + "/cm-0":                    false,
		"/api/v1/events":                        false,
		"/apis/events.k8s.io/v1/events":         false,
		"/apis/example.org/v1/things":           false,

		configMaps + "?fieldSelector=metadata.name=cm-0":                                                    false,
		configMaps + " " + optOutHeader + ": true":                                                          false,
		configMaps + " User-Agent: kube-controller-manager/v1/system:serviceaccount:a:namespace-controller": false,
	} {
		parts := strings.SplitN(request, " ", 2)
		if got := c.rewritten(t, parts[0], parts[1:]...); got != want {
			t.Errorf("%s: rewritten is %v, want %v", request, got, want)
		}
	}
}

func (c *cluster) testSkipLimit(t *testing.T) {
	c.setRules(t, `{"featureGates":{"TKEListSkipLimit":true,"TKEResetListRVZero":false},"rules":[
		{"name":"wide","action":"SkipLimit","resource":"configmaps","userAgents":["wide"]},
		{"name":"narrow","action":"SkipLimit","resource":"configmaps","userAgents":["narrow"],"maxResponseMiB":1},
		{"name":"dry","action":"SkipLimit","resource":"configmaps","userAgents":["dry"],"dryRun":true}]}`)
	for request, want := range map[[2]string]int{
		{"wide", "limit=2"}: 5, {"wide", "limit=1"}: 1, {"dry", "limit=2"}: 2,
		{"narrow", "limit=2"}: 2, {"narrow", "limit=2&labelSelector=a"}: 2,
	} {
		var list struct{ Items []struct{} }
		decode(t, c.get(t, c.alice, configMaps+"?"+request[1], "User-Agent: "+request[0]).body, &list)
		if len(list.Items) != want {
			t.Errorf("%v returned %d items, want %d", request, len(list.Items), want)
		}
	}
	if !c.rewritten(t, configMaps, "User-Agent: wide") {
		t.Error("SkipLimit does not imply ReadCache")
	}
	var hits []int64
	for _, r := range c.gateway.status().Rules {
		hits = append(hits, r.Hits)
	}
	if !slices.Equal(hits, []int64{2, 0, 1}) {
		t.Errorf("hits are %v", hits)
	}
}

func (c *cluster) testLimits(t *testing.T) {
	const user = "system:serviceaccount:default:app"
	c.setRules(t, `{"rules":[{"name":"a","action":"Limit","resource":"configmaps","requestsPerMinute":1,"users":["`+user+`"]}]}`)
	list := func() reply { return c.get(t, c.client(nil), configMaps, c.token, "User-Agent: storm/1") }
	if first, second := list(), list(); first.code != 200 || second.code != 429 || second.header.Get("Retry-After") == "" {
		t.Errorf("got %d, then %d with %v", first.code, second.code, second.header)
	}
	if r := c.get(t, c.alice, configMaps, "User-Agent: storm/1"); r.code != 200 {
		t.Errorf("another user got %d", r.code)
	}
	c.get(t, c.client(nil), configMaps, c.token+"x", "User-Agent: storm/1") // the same claims, with a wrong signature
	eventually(t, "the report has both tokens", func() bool {
		usage := map[string]listcost.Usage{}
		for _, u := range must(gatewayapi.Get(t.Context(), c.admin, c.url+gatewayapi.ReportPath)).Clients {
			usage[u.User+" "+u.UserAgent] = u
		}
		u := usage[user+" storm/1"] // the response was gzipped, and counts uncompressed
		return u.Requests == 1 && u.Rejected == 1 && u.Bytes > 5*300<<10 && usage[listcost.Unverified+" storm/1"].Requests == 1
	})
	if r := c.get(t, c.clientFor("bob"), gatewayapi.ReportPath); r.code != 403 {
		t.Errorf("an ordinary user got %d for the report", r.code)
	}
}

func (c *cluster) testMetrics(t *testing.T) {
	for _, accept := range []expfmt.FormatType{expfmt.TypeTextPlain, expfmt.TypeProtoDelim} {
		r := c.get(t, c.admin, "/metrics", "Accept: "+string(expfmt.NewFormat(accept)))
		format, found := expfmt.ResponseFormat(r.header), map[string]bool{}
		for decoder := expfmt.NewDecoder(bufio.NewReader(strings.NewReader(r.body)), format); ; {
			var family dto.MetricFamily
			if err := decoder.Decode(&family); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("%s: %v", format, err)
			}
			found[family.GetName()] = family.GetMetric()[0].GetCounter().GetValue() > 0
		}
		for _, name := range []string{
			"list_reset_resource_version_zero_events_total", "list_reset_list_limit_zero_events_total",
			"request_match_config_sync_counter", "apiserver_request_total",
		} {
			if !found[name] || format.FormatType() != accept {
				t.Errorf("%s has no positive %s", format, name)
			}
		}
	}
	if r := c.get(t, c.client(nil), "/metrics"); r.code != 403 || strings.Contains(r.body, "list_reset") {
		t.Errorf("anonymous /metrics: %d %.200s", r.code, r.body)
	}
}

// testUpgrades reaches a stand-in for a kubelet, which echoes what it gets, through the API server.
func (c *cluster) testUpgrades(t *testing.T) {
	kubelet := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack()
		if err == nil {
			defer conn.Close()
			fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", r.Header.Get("Upgrade"))
			_, _ = io.Copy(conn, conn)
		}
	}))
	defer kubelet.Close()
	c.mustSend(t, "POST", "/api/v1/nodes", fmt.Sprintf(`{"metadata":{"name":"a"},"status":{
		"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":%d}}}}`,
		kubelet.Listener.Addr().(*net.TCPAddr).Port))
	c.mustSend(t, "POST", "/api/v1/namespaces/default/pods",
		`{"metadata":{"name":"a"},"spec":{"nodeName":"a","containers":[{"name":"a","image":"a"}]}}`)
	pair := issue(c.ca, pki.Request{CommonName: "alice", Organizations: []string{"system:masters"}, Client: true})
	http1 := &http.Client{Transport: &http.Transport{TLSClientConfig: c.tlsConfig(&pair)}}
	for _, path := range []string{"exec?command=cat&stdin=true", "portforward"} {
		//nolint:bodyclose // It is closed; the linter loses it in must.
		response := must(http1.Do(newRequest(t.Context(), "POST", c.url+"/api/v1/namespaces/default/pods/a/"+path, "",
			"Connection: Upgrade", "Upgrade: SPDY/3.1")))
		if response.StatusCode != http.StatusSwitchingProtocols {
			t.Fatalf("%s: %s %s", path, response.Status, must(io.ReadAll(response.Body)))
		}
		fmt.Fprintln(response.Body.(io.Writer), "hello")
		if line, err := bufio.NewReader(response.Body).ReadString('\n'); line != "hello\n" {
			t.Errorf("%s: got %q, %v", path, line, err)
		}
		response.Body.Close()
	}
	config := must(websocket.NewConfig("wss"+strings.TrimPrefix(c.url, "https")+"/api/v1/nodes?watch=true", c.url))
	config.TlsConfig = c.tlsConfig(&pair)
	socket := must(config.DialContext(t.Context()))
	defer socket.Close()
	var event struct{ Type string }
	if err := websocket.JSON.Receive(socket, &event); event.Type != "ADDED" {
		t.Errorf("watch over a WebSocket: %v, %v", event, err)
	}
}

func (c *cluster) testAudit(t *testing.T) {
	c.get(t, c.alice, "/api/v1/services", "User-Agent: audited/1", "X-Forwarded-For: 192.0.2.1")
	c.setRules(t, `{"rules":[{"name":"a","action":"ReadCache","resource":"services"}]}`)
	c.get(t, c.alice, "/api/v1/services", "User-Agent: audited/1")
	eventually(t, "the audit log ranks the client", func() bool {
		log, _ := listcost.ReadAuditLog(strings.NewReader(string(must(os.ReadFile(c.path("audit.log"))))), listcost.Seen{})
		return slices.ContainsFunc(log.Clients, func(u listcost.Usage) bool {
			return u.Key == listcost.NewKey("alice", "audited/1", "services") && u.Requests == 2 && u.Seconds > 0
		})
	})
	log := string(must(os.ReadFile(c.path("audit.log"))))
	for _, want := range []string{
		`"sourceIPs":["192.0.2.1","127.0.0.1"]`, `"/api/v1/services?resourceVersion=0","verb":"list","user":{"username":"alice"`,
	} {
		if !strings.Contains(log, want) {
			t.Errorf("the audit log lacks %s", want)
		}
	}
}

func (c *cluster) testWatchAndShutdown(t *testing.T) {
	//nolint:bodyclose // It is closed; the linter loses it in must.
	response := must(c.alice.Do(newRequest(t.Context(), "GET", c.url+"/api/v1/namespaces/default/secrets?watch=1", "")))
	defer response.Body.Close()
	c.mustSend(t, "POST", "/api/v1/namespaces/default/secrets", `{"metadata":{"name":"watched"}}`)
	events := bufio.NewReader(response.Body)
	if line, err := events.ReadString('\n'); !strings.Contains(line, "watched") {
		t.Fatalf("got %q, %v", line, err)
	}
	c.stop()
	if _, err := io.ReadAll(events); err != nil {
		t.Errorf("the watch ended with %v, which makes informers list again", err)
	}
}
