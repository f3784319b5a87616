package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/load"
)

const (
	smallObject   = "/api/v1/namespaces/default"
	selectingList = "/api/v1/namespaces/default/configmaps?labelSelector=app%3Dnone"
	loadBytes     = 10_000 // of each ConfigMap and Event
	stormClients  = 8
	openWatches   = 200

	noProtection  = `{"listBudget":"0"}`
	readCacheRule = `{"rules":[{"name":"a","action":"ReadCache","resource":"configmaps","userAgents":["storm/"]}]}`
	// limitRule is what the cluster-scaler applies for lists of 10 MB.
	limitRule = `{"rules":[{"name":"a","action":"Limit","resource":"events","users":["storm"],"maxInFlight":1,"requestsPerMinute":30}]}`
)

// apiBench measures the API gateway in front of one version of kube-apiserver.
type apiBench struct {
	controlPlane
	version string
	phase   time.Duration
	objects int
	// Clients: storm overloads the API server, bystander sends small requests, and unproxied bypasses the gateway.
	admin, storm, bystander, unproxied caller
}

func apiGatewayRows(ctx context.Context, paths programs, version string, brief bool) (rows []bench.Row, err error) {
	b := &apiBench{version: version, phase: 8 * time.Second, objects: 1000}
	if brief {
		b.phase, b.objects = time.Second, 100
	}
	defer b.Close()
	if err := b.prepare(ctx, paths); err != nil {
		return nil, err
	}
	for _, measure := range []func(context.Context) (bench.Row, error){b.getOverhead, b.readCache, b.bystanderLatency, b.memory} {
		row, err := measure(ctx)
		if err != nil {
			return nil, err
		}
		row.Metric += "_" + strings.ReplaceAll(version, ".", "_")
		rows = append(rows, row)
	}
	return rows, nil
}

func (b *apiBench) prepare(ctx context.Context, paths programs) error {
	if err := b.start(ctx, paths); err != nil {
		return err
	}
	var errs [4]error
	b.admin, errs[0] = b.caller(b.viaGateway, "admin", "system:masters")
	b.storm, errs[1] = b.caller(b.viaGateway, "storm", "users")
	b.bystander, errs[2] = b.caller(b.viaGateway, "bystander", "users")
	b.unproxied, errs[3] = b.caller(b.direct, "bystander", "users")
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	_, err := kubernetes.NewForConfigOrDie(b.admin.config).RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
		Name: "users", RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "users"}},
	}, metav1.CreateOptions{})
	return errors.Join(err, load.Fill(ctx, b.admin.config, load.APIServer, b.objects, loadBytes),
		load.Fill(ctx, b.admin.config, load.Etcd, b.objects, loadBytes))
}

func (b *apiBench) getOverhead(ctx context.Context) (bench.Row, error) {
	var proxied, direct []float64
	for end := time.Now().Add(b.phase / 2); time.Now().Before(end); {
		ours, ourErr := b.bystander.get(ctx, smallObject)
		theirs, theirErr := b.unproxied.get(ctx, smallObject)
		if err := errors.Join(ourErr, theirErr); err != nil {
			return bench.Row{}, err
		}
		proxied, direct = append(proxied, ours), append(direct, theirs)
	}
	ours, theirs := bench.Median(proxied), bench.Median(direct)
	return bench.AtMost("api_gateway_get_p50_ratio", "ratio", ours/theirs, 1.3,
		fmt.Sprintf("%.2f ms through the gateway, %.2f ms direct; %d alternating GETs", ours, theirs, len(direct))), nil
}

func (b *apiBench) readCache(ctx context.Context) (bench.Row, error) {
	without, errWithout := b.storeBytesPerList(ctx, noProtection)
	with, errWith := b.storeBytesPerList(ctx, readCacheRule)
	if err := errors.Join(errWithout, errWith); err != nil {
		return bench.Row{}, err
	}
	how := fmt.Sprintf("etcd sends %.0f bytes per list with the rule, %.0f without; a selector over %d ConfigMaps of 10 kB",
		with, without, b.objects)
	if b.version != "1.30" {
		return bench.Plain("readcache_etcd_bytes_ratio", "ratio", with/without,
			how+"; the watch cache serves it anyway, so the rule saves only a revision check"), nil
	}
	return bench.AtMost("readcache_etcd_bytes_ratio", "ratio", with/without, 0.02, how), nil
}

func (b *apiBench) storeBytesPerList(ctx context.Context, rules string) (float64, error) {
	if err := b.setRules(ctx, b.admin, rules); err != nil {
		return 0, err
	}
	before, err := b.storeSentBytes(ctx)
	lists := 0.0
	for end := time.Now().Add(b.phase / 4); err == nil && time.Now().Before(end); lists++ {
		_, err = b.storm.get(ctx, selectingList)
	}
	after, afterErr := b.storeSentBytes(ctx)
	return (after - before) / lists, errors.Join(err, afterErr)
}

func (b *apiBench) storeSentBytes(ctx context.Context) (float64, error) {
	text, err := process.Get(ctx, http.DefaultClient, b.storeURL+"/metrics")
	if err != nil {
		return 0, err
	}
	return numberAfter("etcd_network_client_grpc_sent_bytes_total", text)
}

func numberAfter(name string, text []byte) (float64, error) {
	match := regexp.MustCompile(`(?m)^` + name + `\s+(\S+)`).FindSubmatch(text)
	if match == nil {
		return 0, fmt.Errorf("found no %s", name)
	}
	return strconv.ParseFloat(string(match[1]), 64)
}

func (b *apiBench) bystanderLatency(ctx context.Context) (bench.Row, error) {
	idle, idleErr := b.bystanderP99(ctx, "{}", 0)
	protected, protectedErr := b.bystanderP99(ctx, limitRule, stormClients)
	unprotected, unprotectedErr := b.bystanderP99(ctx, noProtection, stormClients)
	how := fmt.Sprintf("p99 of a GET: %.1f ms idle, %.1f ms while %d clients list %d MB of events under a Limit rule, "+
		"%.1f ms without rule and list budget", idle, protected, stormClients, b.objects*loadBytes/1e6, unprotected)
	return bench.AtMost("bystander_p99_ratio", "ratio", protected/idle, 2, how).Beside("unprotected", unprotected/idle),
		errors.Join(idleErr, protectedErr, unprotectedErr)
}

func (b *apiBench) bystanderP99(ctx context.Context, rules string, clients int) (float64, error) {
	if err := b.setRules(ctx, b.admin, rules); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	lists, err := load.Storm(ctx, b.storm.config, load.Etcd, clients)
	if err != nil {
		return 0, err
	}
	var latencies []float64
	for end := time.Now().Add(b.phase); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		latency, err := b.bystander.get(ctx, smallObject)
		if err != nil {
			return 0, err
		}
		latencies = append(latencies, latency)
	}
	if clients > 0 && lists.Answered.Load() == 0 {
		return 0, errors.New("none of the storm's lists was served")
	}
	return bench.Percentile(latencies, 99), nil
}

// memory streams uncompressed lists while watches are open, and reads the gateway's peak since its start.
func (b *apiBench) memory(ctx context.Context) (bench.Row, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for range openWatches {
		body, err := b.bystander.open(ctx, "/api/v1/namespaces?watch=1")
		if err != nil {
			return bench.Row{}, err
		}
		defer body.Close()
	}
	uncompressed := rest.CopyConfig(b.storm.config)
	uncompressed.DisableCompression = true
	lists, err := load.Storm(ctx, uncompressed, load.Etcd, stormClients)
	if err != nil {
		return bench.Row{}, err
	}
	time.Sleep(b.phase / 2)
	peak, err := b.Running["gateway"].PeakMiB()
	return bench.AtMost("gateway_rss_mib", "MiB", peak, 64, fmt.Sprintf(
		"the API gateway's peak in all of the above, and with %d watches open while %d clients stream %d uncompressed lists",
		openWatches, stormClients, lists.Answered.Load())), err
}
