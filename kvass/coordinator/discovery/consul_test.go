package discovery_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

// TestConsul: services come and go. A catalog here speaks as much of the API as is asked. CONSUL=<program> takes a real agent instead, such as that of Debian 11 (1.8.7): none is in Debian 12, and one takes 2,000 packages to build.
func TestConsul(t *testing.T) {
	agent := "127.0.0.1:8500"
	if program := os.Getenv("CONSUL"); program == "" {
		server := httptest.NewServer((&catalog{changed: make(chan struct{}), index: 1}).handler())
		defer server.Close()
		agent = server.Listener.Addr().String()
	} else {
		command := exec.CommandContext(t.Context(), program, "agent", "-dev", "-bind=127.0.0.1", "-log-level=error")
		if err := command.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = command.Process.Kill(); _ = command.Wait() }()
	}
	d := run(t)
	if err := d.Apply(read(t, fmt.Sprintf(`
scrape_configs:
- job_name: by name
  consul_sd_configs: [{server: %[1]q, services: [web], refresh_interval: 1s}]
- job_name: by tag
  consul_sd_configs: [{server: %[1]q, tags: [prod], refresh_interval: 1s}]
`, agent)).Jobs); err != nil {
		t.Fatal(err)
	}
	wait(t, d, "that there is nothing", func(s *discovery.Set) bool { return !s.Pending() && len(s.Targets) == 0 })
	put(t, agent, "register", `{"ID": "a", "Name": "web", "Tags": ["prod"], "Address": "10.0.0.1", "Port": 80}`)
	put(t, agent, "register", `{"ID": "b", "Name": "web", "Tags": ["test"], "Address": "10.0.0.2", "Port": 80}`)
	wait(t, d, "both by name, and one by tag", found("by name", "by name", "by tag"))
	put(t, agent, "deregister/a", "")
	wait(t, d, "the one that is left", found("by name"))
}

// found reports whether the targets belong to these jobs.
func found(jobs ...string) func(*discovery.Set) bool {
	return func(s *discovery.Set) bool {
		var has []string
		for i := range s.Targets {
			has = append(has, s.Targets[i].Job.JobName)
		}
		slices.Sort(has)
		return slices.Equal(has, jobs)
	}
}

// put a change of a service, when the agent is there.
func put(t *testing.T, agent, what, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+agent+"/v1/agent/service/"+what, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s is answered with %s", what, response.Status)
	}
}

// catalog serves services as in https://developer.hashicorp.com/consul/api-docs. A query with an index blocks until
// there is a later one.
type catalog struct {
	lock     sync.Mutex
	changed  chan struct{}
	index    int
	services []service
}

type service struct {
	ID, Name, Address string
	Tags              []string
	Port              int
}

func (c *catalog) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/agent/self", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"Config": {"Datacenter": "dc1"}}`) })
	mux.HandleFunc("GET /v1/catalog/services", c.answer(func(*http.Request) any {
		tags := map[string][]string{}
		for _, s := range c.services {
			tags[s.Name] = append(tags[s.Name], s.Tags...)
		}
		return tags
	}))
	mux.HandleFunc("GET /v1/health/service/{name}", c.answer(func(r *http.Request) any {
		all := []any{}
		for _, s := range c.services {
			if tag := r.URL.Query().Get("tag"); s.Name == r.PathValue("name") && (tag == "" || slices.Contains(s.Tags, tag)) {
				all = append(all, map[string]any{"Node": map[string]any{"Node": "n", "Address": "10.0.0.9"}, "Service": s})
			}
		}
		return all
	}))
	mux.HandleFunc("PUT /v1/agent/service/register", func(_ http.ResponseWriter, r *http.Request) {
		var s service
		_ = json.NewDecoder(r.Body).Decode(&s) // the test wrote it
		c.change(func() { c.services = append(c.services, s) })
	})
	mux.HandleFunc("PUT /v1/agent/service/deregister/{id}", func(_ http.ResponseWriter, r *http.Request) {
		c.change(func() {
			c.services = slices.DeleteFunc(c.services, func(s service) bool { return s.ID == r.PathValue("id") })
		})
	})
	return mux
}

func (c *catalog) change(how func()) {
	c.lock.Lock()
	defer c.lock.Unlock()
	how()
	c.index++
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *catalog) answer(with func(*http.Request) any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		c.lock.Lock()
		if known, _ := strconv.Atoi(r.URL.Query().Get("index")); known == c.index {
			changed := c.changed
			c.lock.Unlock()
			select {
			case <-changed:
			case <-r.Context().Done():
			case <-time.After(time.Minute):
			}
			c.lock.Lock()
		}
		defer c.lock.Unlock()
		w.Header().Set("X-Consul-Index", strconv.Itoa(c.index))
		_ = json.NewEncoder(w).Encode(with(r)) // fails only if the other side has gone
	}
}
