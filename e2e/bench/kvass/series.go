package main

import (
	"errors"
	"io"
	"path/filepath"
	"strings"
	"time"

	promconfig "github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"github.com/prometheus/prometheus/model/textparse"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/kvass/config"
	jobs "github.com/metapilot/metapilot/kvass/tenants"
)

// tenantSeries counts how many of a real control plane's series each metric set keeps.
func tenantSeries(assets string) (_ []bench.Row, err error) {
	// Not controlplane.Plane: it installs Metapilot's CRDs, which add series that a tenant does not have.
	env := &envtest.Environment{BinaryAssetsDirectory: assets, ControlPlaneStartTimeout: 3 * time.Minute, UseExistingCluster: new(false)}
	if _, err := env.Start(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, env.Stop()) }()
	bodies, err := scrapeControlPlane(env)
	if err != nil {
		return nil, err
	}
	secret := &corev1.Secret{ObjectMeta: tenantMeta(0, jobs.Secret, ""), Data: map[string][]byte{
		"ca.crt": env.Config.CAData, "tls.crt": env.Config.CertData, "tls.key": env.Config.KeyData,
	}}
	series := map[jobs.MetricSet]float64{}
	for _, set := range []jobs.MetricSet{jobs.Minimal, jobs.Standard, jobs.All} {
		series[set], err = countSeries(secret, set, bodies)
		if err != nil {
			return nil, err
		}
	}
	return []bench.Row{bench.AtMost("series_per_production_tenant", "", series[jobs.Minimal], 2000,
		"the Minimal set: 3 etcd members and 2 of each other component, 90 s old, without nodes or gateways").
		Beside("Standard", series[jobs.Standard]).Beside("unfiltered", series[jobs.All])}, nil
}

// scrapeControlPlane adds a controller manager and a scheduler, and returns the metrics of each component.
func scrapeControlPlane(env *envtest.Environment) (_ map[string][]byte, err error) {
	p, err := process.NewGroup()
	if err != nil {
		return nil, err
	}
	defer stopGroup(&p, &err)
	urls := map[string]string{"kube-apiserver": strings.TrimSuffix(env.Config.Host, "/"), "etcd": env.ControlPlane.Etcd.URL.String()}
	for name, args := range map[string][]string{
		"kube-scheduler": nil, "kube-controller-manager": {"--use-service-account-credentials", "--flex-volume-plugin-dir=plugins"},
	} {
		user, err := env.AddUser(envtest.User{Name: "system:" + name}, nil)
		if err != nil {
			return nil, err
		}
		kubeconfig, err := user.KubeConfig()
		address := process.FreeAddress()
		host, port, _ := strings.Cut(address, ":")
		urls[name] = "https://" + address
		args = append(args, "--kubeconfig="+name, "--authentication-kubeconfig="+name, "--authorization-kubeconfig="+name,
			"--bind-address="+host, "--secure-port="+port)
		if err := errors.Join(err, p.Write(name, string(kubeconfig)), p.Run(name, filepath.Join(env.BinaryAssetsDirectory, name), args...)); err != nil {
			return nil, err
		}
	}
	time.Sleep(90 * time.Second)            // Objects are first counted after a minute.
	insecure := rest.CopyConfig(env.Config) // The two controllers sign their own certificates.
	insecure.CAData, insecure.Insecure = nil, true
	client, err := rest.HTTPClientFor(insecure)
	if err != nil {
		return nil, err
	}
	bodies := map[string][]byte{}
	for name, url := range urls {
		bodies[name], err = awaitBody(client, url+"/metrics", "process_start_time_seconds")
		if err != nil {
			return nil, err
		}
	}
	return bodies, nil
}

func countSeries(secret *corev1.Secret, set jobs.MetricSet, bodies map[string][]byte) (total float64, err error) {
	raw, err := jobs.Render(secret, jobs.Metrics{Set: set})
	if err != nil {
		return 0, err
	}
	f, err := config.ParseJobs("tenant.yml", raw, promconfig.DefaultGlobalConfig)
	if err != nil {
		return 0, err
	}
	apiServerJob, otherComponentsJob := f.Jobs[0], f.Jobs[1]
	for name, body := range bodies {
		job, kept := otherComponentsJob, 5 // Prometheus adds "up" and four scrape_* series to each target.
		if name == "kube-apiserver" {
			job = apiServerJob
		}
		parser := textparse.NewPromParser(body, labels.NewSymbolTable(), false)
		for entry, err := parser.Next(); !errors.Is(err, io.EOF); entry, err = parser.Next() {
			if err != nil {
				return 0, err
			}
			if entry != textparse.EntrySeries {
				continue
			}
			var series labels.Labels
			parser.Labels(&series)
			if relabel.ProcessBuilder(labels.NewBuilder(series), job.MetricRelabelConfigs...) {
				kept++
			}
		}
		total += float64(kept * productionPods[name])
	}
	return total, nil
}
