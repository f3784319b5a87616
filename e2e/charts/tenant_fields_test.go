package charts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// expandBraces turns "a.{b,c}" into "a.b" and "a.c".
func expandBraces(pattern string) (all []string) {
	start := strings.Index(pattern, "{")
	if start < 0 {
		return []string{pattern}
	}
	var choices []string
	depth, from := 0, start+1
	for i := start; i < len(pattern); i++ {
		depth += map[byte]int{'{': 1, '}': -1}[pattern[i]]
		if depth == 0 || depth == 1 && pattern[i] == ',' {
			choices, from = append(choices, strings.TrimSpace(pattern[from:i])), i+1
		}
		if depth == 0 {
			break
		}
	}
	for _, choice := range choices {
		all = append(all, expandBraces(pattern[:start]+choice+pattern[from:])...)
	}
	return all
}

// leafFields returns the paths of the fields in a schema that have no fields themselves.
func leafFields(path string, schema map[string]any) (all []string) {
	if items, ok := schema["items"].(map[string]any); ok && items["properties"] != nil {
		return leafFields(path+"[]", items)
	}
	if entries, ok := schema["additionalProperties"].(map[string]any); ok {
		return leafFields(path, entries)
	}
	fields, ok := schema["properties"].(map[string]any)
	if !ok {
		return []string{path[1:]}
	}
	for name, field := range fields {
		all = append(all, leafFields(path+"."+name, field.(map[string]any))...)
	}
	return all
}

type fieldClasses struct {
	Strict        map[string]string
	Checked, Open []string
	Writers       string
}

func (c fieldClasses) paths() sets.Set[string] {
	paths := sets.New[string]()
	for path, rule := range c.Strict {
		if rule != "required" {
			paths.Insert(path)
		}
	}
	for _, pattern := range slices.Concat(c.Checked, c.Open) {
		paths.Insert(expandBraces(pattern)...)
	}
	return paths
}

func TestTenantPolicyClassifiesEveryField(t *testing.T) {
	const file = "charts/metapilot/policy/fields.yaml"
	var kinds map[string]fieldClasses
	raw, readErr := os.ReadFile("../../" + file)
	crds, globErr := filepath.Glob("../../charts/metapilot-crds/templates/*.yaml")
	if err := errors.Join(readErr, globErr, yaml.UnmarshalStrict(raw, &kinds)); err != nil || len(kinds) != len(crds) {
		t.Fatalf("%s classifies %d of %d kinds: %v", file, len(kinds), len(crds), err)
	}
	for kind, classes := range kinds {
		plural := strings.Replace(strings.ToLower(kind), "policy", "policie", 1) + "s"
		fields, classified := sets.New(leafFields("", specOf(t, plural))...), classes.paths()
		if missing := fields.Difference(classified); len(missing) > 0 && classes.Writers == "" {
			t.Errorf("decide what an untrusted author may write in these fields of %s, and add them to %s: %v", kind, file, sets.List(missing))
		}
		if stale := classified.Difference(fields); len(stale) > 0 {
			t.Errorf("%s lists fields that %s does not have: %v", file, kind, sets.List(stale))
		}
	}
}

// strictPolicyAllowsByList runs last, because the policy then requires spec.networkPolicy.
func (f installation) strictPolicyAllowsByList() {
	const annotated = "expose: {type: LoadBalancer, loadBalancer: {annotations: {%s}}}"
	f.install(`{}, tenantPolicy: {enabled: true}`)
	const before = "placement: {nodeSelector: {pool: a}}, apiServer: {env: [{name: GODEBUG, value: a}]}"
	f.createTenant("other", "lax", before)
	isolated := f.createTenant("other", "isolated", "networkPolicy: {}")
	f.install(`{}, tenantPolicy: {enabled: true, strict: true, egressRanges: [192.0.2.0/24], loadBalancerAnnotations: [example.org/internal],
  endpoints: ["https://s3.example.org"], backupPrefixes: [eu-1]}`)
	const tenant, backup = "version: v1.36.3, networkPolicy: {}, ", "clusterRef: {name: a}, storage: {s3: {bucket: etcd, %s}, prefix: %q}"
	for _, test := range []struct{ kind, spec, want string }{
		{"TenantCluster", "version: v1.36.3", "spec.networkPolicy is required"},
		{"TenantCluster", "version: v1.36.3, networkPolicy: {egress: [{to: {cidr: 0.0.0.0/0}}]}", "tenantPolicy.egressRanges"},
		{"TenantCluster", "version: v1.36.3, networkPolicy: {egress: [{to: {cidr: '::/0'}}]}", "tenantPolicy.egressRanges"},
		{"TenantCluster", "version: v1.36.3, networkPolicy: {egress: [{to: {namespaceName: listed}}]}", "tenantPolicy.egressNamespaces"},
		{"TenantCluster", "version: v1.36.3, networkPolicy: {egress: [{to: {cidr: 192.0.2.7/32}}]}", ""},
		{"TenantCluster", tenant + fmt.Sprintf(annotated, "external-dns.alpha.kubernetes.io/hostname: a.example.org"), "loadBalancerAnnotations"},
		{"TenantCluster", tenant + fmt.Sprintf(annotated, "example.org/internal: a"), ""},
		{"TenantCluster", tenant + "scheduler: {env: [{name: GOGC, value: '50'}, {name: GODEBUG, value: a}]}", "tenantPolicy.env"},
		{"EtcdCluster", "managed: {version: v3.6.14, image: 'unlisted.example.org/etcd:v3.6.14'}", "tenantPolicy.registries"},
		{"EtcdCluster", "managed: {version: v3.6.14, storage: {size: 900Gi}}", "tenantPolicy.max.storage"},
		{"EtcdCluster", "managed: {version: v3.6.14, resources: {requests: {cpu: 60}}}", "tenantPolicy.max.cpu"},
		{"EtcdCluster", "managed: {version: v3.6.14, image: 'registry.k8s.io/etcd:v3.6.14', resources: {requests: {cpu: 500m}}}", ""},
		{"EtcdCluster", "imported: {endpoints: ['http://etcd.example.org:2379']}", "tenantPolicy.endpoints"},
		{"EtcdBackup", fmt.Sprintf(backup, "", "listed/a"), "must start with the object's namespace"},
		{"EtcdBackup", fmt.Sprintf(backup, "", "other-team/a"), "must start with the object's namespace"},
		{"EtcdBackup", fmt.Sprintf(backup, "serviceAccountName: admin", ""), "tenantPolicy.serviceAccounts"},
		{"EtcdBackup", fmt.Sprintf(backup, "endpoint: 'https://s3.example.org'", "eu-1/other/a"), ""},
		{"EtcdRestore", "clusterRef: {name: a}, backup: {storage: {s3: {bucket: etcd}, prefix: listed/a}}", "must start with"},
		{"EtcdRestore", "clusterRef: {name: a}, backup: {name: a}", ""},
		{"EtcdMirror", "source: {name: a}, target: {name: b}, memoryLimit: 1Ti", "tenantPolicy.max.memory"},
		{"FleetReport", "from: '2026-01-01T00:00:00Z', to: '2026-01-02T00:00:00Z'", "may write this kind"},
	} {
		manifest := fmt.Sprintf("{apiVersion: metapilot.io/v1alpha1, kind: %s, metadata: {namespace: other, name: new}, spec: {%s}}", test.kind, test.spec)
		f.eventually(func() error {
			err := f.admin.Create(f.Context(), f.parse(manifest), client.DryRunAll)
			if test.want == "" {
				return err
			}
			return wantError(err, test.want)
		})
	}
	f.createTenant("other", "lax", before+", hibernate: true")
	merge := func(patch string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(patch)) }
	f.must(wantError(f.admin.Patch(f.Context(), isolated, merge(`{"spec": {"networkPolicy": null}}`)), "is required"))
	status := merge(`{"status": {"namespace": "tc-a-0123abcd"}}`)
	f.eventually(func() error {
		return wantError(f.admin.Status().Patch(f.Context(), isolated, status, client.DryRunAll), "may write the status")
	})
	operator, err := client.New(f.operatorConfig(), client.Options{Scheme: f.admin.Scheme()})
	f.must(err)
	f.must(operator.Status().Patch(f.Context(), isolated, status, client.DryRunAll))
}
