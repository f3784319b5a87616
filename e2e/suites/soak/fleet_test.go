package soak

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

const (
	// firstVersion is one minor version behind, so that there is an upgrade.
	firstVersion = "v1.35.4"
	// statusGrace covers the operator's slowest check, which runs about once a minute, and a failover.
	statusGrace    = 2 * time.Minute
	requestTimeout = 5 * time.Second

	spec = `  replicas: 2
  standbyControllers: true
  etcd: {members: 3}
  encryption: {}
  apiGateway: {}
  networkPolicy: {}
  placement: {priorityClassName: metapilot-control-plane}
`
	// The RoleBinding lets the cluster-scaler resize the target of a migration.
	features = `
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: soak}
spec:
  clusterRef: {name: soak}
  storage:
    s3: {bucket: %s, endpoint: %q, region: %s, secretRef: {name: s3}}
    encryptionSecretRef: {name: backup-key}
---
{apiVersion: metapilot.io/v1alpha1, kind: EtcdInspection, metadata: {name: soak}, spec: {clusterRef: {name: soak}}}
---
{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: soak}, spec: {defaults: {listStorms: {mode: Auto}}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: cluster-scaler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-workloads"}
subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]`

	accounts = `
{apiVersion: v1, kind: Namespace, metadata: {name: ` + check.Namespace + `}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: client, namespace: default}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: storm, namespace: default}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: storm}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: storm, namespace: default}]`
)

// fleet is the tenants of one attempt, each in a namespace of its own, and their S3 server.
type fleet struct {
	t         *testing.T
	s3        *s3server.Server
	tenants   []*tenant
	neighbour *hosted.Tenant
	created   time.Time

	roundStart time.Time
	// nodeDown is true while a node is off. The operator may have been on it, and then nobody updates the status.
	nodeDown atomic.Bool
	counter  atomic.Int64
}

func newFleet(t *testing.T, tenants int) *fleet {
	for _, kind := range soak.Kinds() {
		if operations[kind] == nil {
			t.Fatalf("operation %s is not implemented", kind)
		}
	}
	f := &fleet{t: t, created: time.Now()}
	t.Cleanup(f.awaitDeletion) // After the scenarios have deleted their namespaces.
	for index := range tenants {
		s := scenario.NewOwn(t)
		if index == 0 {
			f.startS3(s)
		}
		f.addTenant(s)
	}
	f.addNeighbour()
	return f
}

func (f *fleet) logf(format string, args ...any) {
	f.t.Helper()
	f.t.Logf("%s %s", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

func (f *fleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// next returns a new number, for names and flags.
func (f *fleet) next() int64 { return f.counter.Add(1) }

func (f *fleet) s3Address() string { return strings.TrimPrefix(f.s3.URL, "http://") }

func (f *fleet) startS3(s *scenario.Scenario) {
	server, err := s3server.Start(s.Context(), s.TempDir(), net.JoinHostPort(network.HostAddress.String(), "0"))
	f.must(err)
	s.Cleanup(server.Stop)
	f.s3 = server
	s.LetPodsReach(f.s3Address())
}

func (f *fleet) addTenant(s *scenario.Scenario) {
	s.AddDiagnostic("nodeoperations.yaml", false, "get", "nodeoperations", "--all-namespaces", "-o", "yaml")
	s.AddDiagnostic("overview.txt", true, "get", "tenantclusters,etcdclusters,etcdbackups,etcdrestores,etcdmigrations")
	tc := &tenant{
		Cluster: joined.Beside(hosted.NewOf(s, "soak", firstVersion, joined.Spec+spec), firstVersion),
		fleet:   f, index: len(f.tenants), client: check.NewClient(timeout.Scale(requestTimeout)),
	}
	f.tenants = append(f.tenants, tc)
	f.must(tc.client.Connect(tc.Config))
	tc.checker = check.New(tc.client, tc.claimedStatus, timeout.Scale(statusGrace))

	tc.ApplyInside(accounts)
	f.must(load.Fill(s.Context(), tc.Config, load.Etcd, 300, 20_000))
	f.must(load.Fill(s.Context(), tc.Config, load.APIServer, 100, 20_000))
	key, err := age.GenerateX25519Identity()
	f.must(err)
	s.Kubectl("create", "secret", "generic", "backup-key", "--from-literal=key="+key.String())
	s.Kubectl("create", "secret", "generic", "s3",
		"--from-literal=accessKeyID="+f.s3.AccessKeyID, "--from-literal=secretAccessKey="+f.s3.SecretAccessKey)
	s.Apply(fmt.Sprintf(features, s3server.Bucket, f.s3.URL, s3server.Region))
	tc.Join(tc.JoinCommand())
	tc.Deploy()
	tc.CLI("etcd", "qos", "preset", "add", tc.Name, "Events", "--enable-gateway")

	f.must(tc.settle(s.Context()))
	for _, signer := range []string{"ca", "service-account"} {
		credential, err := tc.issue(s.Context(), signer)
		f.must(err)
		tc.expectValid(signer, credential)
	}
}

// awaitDeletion keeps the pods of one attempt from slowing down the next.
func (f *fleet) awaitDeletion() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(f.t.Context()), timeout.Scale(5*time.Minute))
	defer cancel()
	for _, tc := range f.tenants {
		if err := retry(ctx, "the deletion of the tenant", func() error {
			left, err := tc.TryKubectl(ctx, "get", "namespaces", tc.Namespace, tc.Home, "--ignore-not-found", "-o", "name")
			return expect(err == nil && left == "", "%s %v", left, err)
		}); err != nil {
			f.t.Error(err)
		}
	}
}

// expect returns an error with the message unless ok is true.
func expect(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}
