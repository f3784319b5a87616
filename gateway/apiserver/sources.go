package apiserver

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

// The environment variables and ConfigMap keys from which TKE (Tencent Kubernetes Engine) reads rules.
var (
	environmentVariables = map[string]v1alpha1.APIGatewayAction{
		"TKE_READ_CACHE_RULE": v1alpha1.ActionReadCache, "TKE_SKIP_LIMIT_RULE": v1alpha1.ActionSkipLimit,
	}
	configMapKeys = map[string]v1alpha1.APIGatewayAction{
		"readcache": v1alpha1.ActionReadCache, "skiplimit": v1alpha1.ActionSkipLimit,
	}
)

const (
	configMapName = "tke-request-match-config"
	configMapPath = "/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3D" + configMapName
	// configMapSource prefixes the names of the ConfigMap's sources.
	configMapSource = "kube-system/" + configMapName
	// watchSeconds bounds a watch, so that a connection that died silently is noticed.
	watchSeconds = "240"
	watchTimeout = 5 * time.Minute
)

// reportLoad logs and counts the result of loading a source of rules.
func (g *Gateway) reportLoad(source string, err error) {
	if err != nil {
		g.metrics.syncs.WithLabelValues("failure").Inc()
		g.log.Error("Invalid rules; keeping the last valid ones", "source", source, "error", err)
		return
	}
	g.metrics.syncs.WithLabelValues("success").Inc()
	g.log.Info("Loaded rules", "source", source)
}

// loadEnvironment does not fail on an invalid rule, because the API would be down without the gateway.
func (g *Gateway) loadEnvironment() {
	for name, action := range environmentVariables {
		if text := os.Getenv(name); text != "" {
			g.reportLoad(name, g.rules.LoadTKE(name, action, []byte(text)))
		}
	}
}

// loadRulesFile loads the first file with content, if that has changed. A file that disappears keeps its rules.
func (g *Gateway) loadRulesFile() {
	if len(g.options.RulesFiles) == 0 {
		return
	}
	text, err := readFirstFile(g.options.RulesFiles)
	switch {
	case err != nil:
		g.rules.SetError(rules.FileSource, err)
		g.logRarely("Cannot read the rules file", "error", err)
		g.rulesText = nil
	case g.rulesText == nil || !bytes.Equal(text, g.rulesText):
		g.rulesText = text
		g.reportLoad(rules.FileSource, g.rules.LoadFile(text))
	}
}

func readFirstFile(paths []string) (text []byte, err error) {
	for _, path := range paths {
		if text, err = readBounded(path); len(text) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return text, err
}

func readBounded(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, rules.MaxBytes+1))
}

type configMap struct {
	Data map[string]string
}

// followConfigMap lists and watches the tenant's ConfigMap until the watch ends. While the API server is down, the last
// rules stay in force.
func (g *Gateway) followConfigMap(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, watchTimeout)
	defer cancel()
	err := g.watchConfigMap(ctx)
	if status, ok := errors.AsType[statusError](err); ok && status.code < http.StatusTooManyRequests {
		g.rules.SetError(configMapSource, err)
	}
	if err != nil && ctx.Err() == nil {
		g.logRarely("Cannot watch ConfigMap "+configMapSource, "error", err)
	}
}

func (g *Gateway) watchConfigMap(ctx context.Context) error {
	var found struct {
		Metadata struct{ ResourceVersion string }
		Items    []configMap
	}
	if err := g.client.call(ctx, http.MethodGet, configMapPath, nil, &found); err != nil {
		return err
	}
	g.rules.SetError(configMapSource, nil)
	g.loadConfigMap(append(found.Items, configMap{})[0]) // An empty one stands in for a missing ConfigMap.
	body, err := g.client.open(ctx, http.MethodGet, configMapPath+"&watch=1&timeoutSeconds="+watchSeconds+
		"&resourceVersion="+url.QueryEscape(found.Metadata.ResourceVersion), nil)
	if err != nil {
		return err
	}
	defer body.Close()
	for events := json.NewDecoder(body); ; {
		var event struct {
			Type   string
			Object configMap
		}
		switch err := events.Decode(&event); {
		case errors.Is(err, io.EOF), event.Type == "ERROR":
			return nil
		case err != nil:
			return err
		case event.Type == "DELETED":
			g.loadConfigMap(configMap{})
		default:
			g.loadConfigMap(event.Object)
		}
	}
}

func (g *Gateway) loadConfigMap(next configMap) {
	for key, action := range configMapKeys {
		if source := configMapSource + "/" + key; next.Data[key] != g.configMap.Data[key] {
			g.reportLoad(source, g.rules.LoadTKE(source, action, []byte(next.Data[key])))
		}
	}
	g.configMap = next
}

// aggregatedTTL is how long the list of aggregated APIs is used before it is read again.
const aggregatedTTL = time.Minute

// loadAggregatedAPIs finds the group versions that other servers implement; those may have no watch cache. Until it
// has succeeded, only lists of the core group are rewritten.
func (g *Gateway) loadAggregatedAPIs(ctx context.Context) {
	if time.Since(g.aggregatedAt) < aggregatedTTL {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, aggregatedTTL)
	defer cancel()
	var services struct {
		Items []struct {
			Metadata struct{ Name string }
			Spec     struct{ Service *struct{} }
		}
	}
	const path = "/apis/apiregistration.k8s.io/v1/apiservices?resourceVersion=0"
	if err := g.client.call(ctx, http.MethodGet, path, nil, &services); err != nil {
		g.logRarely("Cannot list APIServices", "error", err)
		return
	}
	aggregated := map[string]bool{}
	for _, s := range services.Items {
		aggregated[s.Metadata.Name] = s.Spec.Service != nil
	}
	g.loadVersion(ctx)
	g.aggregated.Store(&aggregated)
	g.aggregatedAt = time.Now()
}

func (g *Gateway) loadVersion(ctx context.Context) {
	var version struct{ Minor string }
	if err := g.client.call(ctx, http.MethodGet, "/version", nil, &version); err != nil {
		g.logRarely("Cannot read the API server's version", "error", err)
		return
	}
	minor, err := strconv.Atoi(strings.TrimSuffix(version.Minor, "+"))
	g.listsReachEtcd.Store(err == nil && minor < consistentCacheMinor)
}
