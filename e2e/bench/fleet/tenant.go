package main

import (
	"bytes"
	"context"
	_ "embed" // the tenant's manifest
	"fmt"
	"strings"
	"text/template"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
)

const (
	fleetNamespace = "fleet" // namespace of all TenantClusters and ClusterScalers
	maxTenants     = 99_999  // so that every tenant's name has five digits
)

// Names have a fixed length, so that a tenant can be copied by replacing them in the bytes that etcd stores.
func nameOf(i int) string      { return fmt.Sprintf("tenant-%05d", i) }
func namespaceOf(i int) string { return "tc-" + nameOf(i) }
func nodeOf(i int) string      { return fmt.Sprintf("node-%05d", i) }

// tenantsPerNode gives each node a hundred pods.
const tenantsPerNode = 25

// tenantComponent is the size and usage of one control plane component.
type tenantComponent struct {
	Name, Pod, Kind, CPU, Memory, Limit string
	GoMemLimit                          int64
	Uses                                map[string]string
}

var components = []tenantComponent{
	{"etcd", "etcd-0", "StatefulSet", "50m", "96Mi", "512Mi", units.GoMemLimit(512 << 20), map[string]string{"cpu": "15m", "memory": "140Mi"}},
	{"kube-apiserver", "kube-apiserver-6f7d9c5b8d-abcde", "Deployment", "100m", "320Mi", "1Gi", units.GoMemLimit(1 << 30), map[string]string{"cpu": "30m", "memory": "290Mi"}},
	{"kube-controller-manager", "kube-controller-manager-6f7d9c5b8d-abcde", "Deployment", "50m", "64Mi", "256Mi", units.GoMemLimit(256 << 20), map[string]string{"cpu": "15m", "memory": "70Mi"}},
	{"kube-scheduler", "kube-scheduler-6f7d9c5b8d-abcde", "Deployment", "50m", "64Mi", "256Mi", units.GoMemLimit(256 << 20), map[string]string{"cpu": "10m", "memory": "60Mi"}},
}

//go:embed tenant.yaml
var manifest string

// templateData is the input of tenant.yaml.
type templateData struct {
	Fleet, Name, Namespace, Node, Now, LastWeek, LastWeekMicro          string
	Components                                                          []tenantComponent
	TenantConditions, PodConditions, ProfileConditions, Windows, Guards []string
	Algorithms                                                          []string
	Recent, Records                                                     []struct{} // Only their lengths matter.
	Endpoints                                                           endpoints
	Secrets                                                             map[string]tlsData
}

// Arguments gives the container a realistic number of flags.
func (tenantComponent) Arguments() []struct{} { return make([]struct{}, 40) }

// lastWeek is the creation time of all objects.
func lastWeek(now time.Time) string { return now.Add(-7 * 24 * time.Hour).UTC().Format(time.RFC3339) }

func firstTenantData(now time.Time, records int, o endpoints) templateData {
	return templateData{
		Fleet: fleetNamespace, Name: nameOf(0), Namespace: namespaceOf(0), Node: nodeOf(0),
		Now: now.UTC().Format(time.RFC3339), LastWeek: lastWeek(now), LastWeekMicro: strings.Replace(lastWeek(now), "Z", ".000000Z", 1),
		Components:        components,
		TenantConditions:  []string{"Ready", "EtcdReady", "APIServerReady", "ControllerManagerReady", "SchedulerReady", "CertificatesReady"},
		PodConditions:     []string{"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"},
		ProfileConditions: []string{"Ready", "TargetFound", "AlgorithmKnown", "SourcesAnswer", "CheckpointSaved"},
		Windows:           []string{"1h", "24h", "168h"},
		Guards:            []string{"mode", "owner", "pause", "missing-data", "health", "tolerance", "cooldown", "step", "bounds", "node-capacity", "fleet-budget"},
		Algorithms:        []string{"vpa", "peak", "seasonal", "trend", "leak"},
		Recent:            make([]struct{}, 48), Records: make([]struct{}, records),
		Endpoints: o, Secrets: map[string]tlsData{"cluster-scaler": o.Scrapes, v1alpha1.ProbesSecret: o.Probes},
	}
}

// documents renders tenant.yaml, in the order of creation.
func documents(f templateData) ([]string, error) {
	t, err := template.New("tenant").Parse(manifest)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, f); err != nil {
		return nil, err
	}
	return strings.Split(b.String(), "\n---\n"), nil
}

// createTenant creates a tenant's objects and their status through the API, and returns their UIDs.
func (p *metaCluster) createTenant(ctx context.Context, f templateData) (uids []string, err error) {
	all, err := documents(f)
	if err != nil {
		return nil, err
	}
	owners := map[string]string{}
	for _, document := range all {
		for kind, uid := range owners { // $(Kind) stands for the UID of the last created object of that kind.
			document = strings.ReplaceAll(document, "$("+kind+")", uid)
		}
		o := &unstructured.Unstructured{}
		if err := yaml.UnmarshalStrict([]byte(document), &o.Object); err != nil {
			return nil, fmt.Errorf("reading %s: %w", document, err)
		}
		status := o.Object["status"]
		if err := p.Create(ctx, o); err != nil {
			return nil, fmt.Errorf("creating %s %s: %w", o.GetKind(), o.GetName(), err)
		}
		owners[o.GetKind()] = string(o.GetUID())
		if status != nil {
			o.Object["status"] = status
			if err := p.Status().Update(ctx, o); err != nil {
				return nil, fmt.Errorf("writing the status of %s %s: %w", o.GetKind(), o.GetName(), err)
			}
		}
		uids = append(uids, string(o.GetUID()))
	}
	return uids, nil
}
