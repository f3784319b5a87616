//go:build !remove_all_sd

package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	promdiscovery "github.com/prometheus/prometheus/discovery"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

// providerExamples has a valid configuration of each provider. They are parsed, but never started.
var providerExamples = map[string]string{
	"aws":          "role: ec2, region: r",
	"azure":        "subscription_id: s, tenant_id: t, client_id: c, client_secret: s",
	"consul":       "server: 127.0.0.1:1",
	"digitalocean": "port: 80",
	"dns":          "names: [a.invalid]",
	"docker":       "host: 'http://127.0.0.1:1'",
	"dockerswarm":  "host: 'http://127.0.0.1:1', role: nodes",
	"ec2":          "region: r",
	"ecs":          "region: r",
	"elasticache":  "region: r",
	"eureka":       "server: 'http://127.0.0.1:1'",
	"file":         "files: [a.json]",
	"gce":          "project: p, zone: z",
	"hetzner":      "role: hcloud",
	"http":         "url: 'http://127.0.0.1:1'",
	"ionos":        "datacenter_id: d",
	"kubernetes":   "role: pod",
	"kuma":         "server: 'http://127.0.0.1:1'",
	"lightsail":    "region: r",
	"linode":       "port: 80",
	"marathon":     "servers: ['http://127.0.0.1:1']",
	"msk":          "region: r",
	"nerve":        "servers: [127.0.0.1:1], paths: [/a]",
	"nomad":        "server: 'http://127.0.0.1:1'",
	"oci":          "region: r, tenancy: t, user: u, fingerprint: f, key_file: k",
	"openstack":    "role: instance, region: r",
	"outscale":     "region: r, access_key: a, secret_key: s",
	"ovhcloud":     "service: vps, application_key: a, application_secret: s, consumer_key: c",
	"puppetdb":     "url: 'http://127.0.0.1:1', query: q",
	"rds":          "region: r",
	"scaleway":     "role: instance, access_key: SCW" + strings.Repeat("A", 17) + ", project_id: " + zeroUUID + ", secret_key: " + zeroUUID,
	"serverset":    "servers: [127.0.0.1:1], paths: [/a]",
	"stackit":      "project: " + zeroUUID + ", region: r",
	"triton":       "account: a, dns_suffix: d, endpoint: e",
	"uyuni":        "server: 'http://127.0.0.1:1', username: u, password: p",
	"vultr":        "port: 80",
}

const zeroUUID = "00000000-0000-0000-0000-000000000000"

// readJob also keeps the AWS SDK away from the host's credentials and from the instance metadata service.
func readJob(t *testing.T, provider, fields string) *config.File {
	t.Helper()
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CA_BUNDLE", "") // Prometheus cannot combine it with its own HTTP client.
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	f, err := config.FromText("prometheus.yml", fmt.Appendf(nil, "scrape_configs:\n- job_name: a\n  %s_sd_configs: [{%s}]\n", provider, fields))
	if err != nil || f.Blind {
		t.Fatalf("got %v and %+v", err, f)
	}
	return f
}

func TestEveryProviderIsSupported(t *testing.T) {
	if registered := promdiscovery.RegisteredConfigNames(); len(registered) != len(providerExamples)+1 { // and static
		t.Errorf("there are %d examples for %q", len(providerExamples), registered)
	}
	for provider, fields := range providerExamples {
		t.Run(provider, func(t *testing.T) {
			f := readJob(t, provider, fields)
			if got := f.Jobs[0].ServiceDiscoveryConfigs[0].Name(); got != provider {
				t.Errorf("got the provider %s", got)
			}
			if _, err := f.Rewrite("/shard"); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestProvidersFindTargets(t *testing.T) {
	for _, tc := range []struct{ provider, fields, path, response, want string }{
		{
			"ec2", "endpoint: %q, region: r, access_key: a, secret_key: s, port: 9100", "/",
			`<DescribeInstancesResponse><reservationSet><item><ownerId>1</ownerId><instancesSet><item>
			<instanceId>i-1</instanceId><imageId>ami-1</imageId><privateIpAddress>127.0.0.2</privateIpAddress>
			<instanceState><name>running</name></instanceState><placement><availabilityZone>z</availabilityZone></placement>
			</item></instancesSet></item></reservationSet></DescribeInstancesResponse>`, "127.0.0.2:9100",
		},
		{
			"docker", "host: %q", "/containers/json",
			`[{"Id": "c", "Names": ["/c"], "Ports": [{"PrivatePort": 8080, "Type": "tcp"}],
			"NetworkSettings": {"Networks": {"bridge": {"IPAddress": "127.0.0.3"}}}}]`, "127.0.0.3:8080",
		},
		{
			"eureka", "server: %q", "/apps",
			`<applications><application><name>a</name><instance><hostName>127.0.0.4</hostName>
			<port enabled="true">81</port></instance></application></applications>`, "127.0.0.4:81",
		},
		{"puppetdb", "url: %q, query: q, port: 82", "/pdb/query/v4", `[{"certname": "127.0.0.5"}]`, "127.0.0.5:82"},
	} {
		t.Run(tc.provider, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				if strings.HasSuffix(r.URL.Path, tc.path) {
					fmt.Fprint(w, tc.response)
				} else {
					fmt.Fprint(w, "[]")
				}
			}))
			defer server.Close()
			set := discover(t, readJob(t, tc.provider, fmt.Sprintf(tc.fields, server.URL)))
			if len(set.Targets) != 1 || set.Targets[0].URL() != "http://"+tc.want+"/metrics" {
				t.Errorf("got %+v, want %s", set.Targets, tc.want)
			}
		})
	}
}

// discover returns the targets once all providers have responded.
func discover(t *testing.T, f *config.File) *discovery.Set {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	d, err := discovery.New(ctx, slog.New(slog.NewTextHandler(os.Stderr, nil)), prometheus.NewRegistry(), discovery.RemovalDelay{})
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Apply(f.Jobs); err != nil {
		t.Fatal(err)
	}
	go d.Run(ctx)
	for d.Set().Pending() {
		select {
		case <-d.Changed():
		case <-ctx.Done():
			t.Fatal(d.Set().Problems())
		}
	}
	return d.Set()
}
