package mirror

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func login(t *testing.T, endpoint, user string) (c *clientv3.Client) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) (err error) {
		c, err = clientv3.New(clientv3.Config{
			Endpoints: []string{endpoint}, Username: user, Password: "secret", DialTimeout: 5 * time.Second, Logger: zap.NewNop(),
		})
		return err
	})
	t.Cleanup(func() { c.Close() })
	return c
}

func addUser(t *testing.T, c *clientv3.Client, name, role string) {
	t.Helper()
	_, addErr := c.UserAdd(t.Context(), name, "secret")
	_, grantErr := c.UserGrantRole(t.Context(), name, role)
	must(t, addErr, grantErr)
}

// enableAuth returns the directory with root's credentials.
func enableAuth(t *testing.T, c *clientv3.Client) string {
	addUser(t, c, "root", "root")
	_, roleErr := c.RoleAdd(t.Context(), "app")
	_, permissionErr := c.RoleGrantPermission(t.Context(), "app", "/app/", "/app0", clientv3.PermissionType(clientv3.PermReadWrite))
	_, err := c.AuthEnable(t.Context())
	dir := t.TempDir()
	must(t, roleErr, permissionErr, err, os.WriteFile(filepath.Join(dir, agentapi.UsernameFile), []byte("root"), 0o600),
		os.WriteFile(filepath.Join(dir, agentapi.PasswordFile), []byte("secret"), 0o600))
	return dir
}

func startLearner(t *testing.T, o agentapi.LearnerOptions) (*Learner, func()) {
	l, err := NewLearner(o, logger(t))
	must(t, err)
	return l, background(t, l.Run)
}

// joinLearner starts etcd as the operator does, once the agent has added a member other than the previous one.
func joinLearner(t *testing.T, l *Learner, m *etcdtest.Member, previous string) (memberID string) {
	t.Helper()
	s := await(t, l, "a new member", func(s agentapi.MirrorStatus) bool { return s.InitialCluster != "" && s.MemberID != previous })
	m.Start("--initial-cluster="+s.InitialCluster, "--initial-cluster-state=existing")
	awaitSynced(t, l)
	return s.MemberID
}

func TestLearnerReplicatesUsersWithoutHistory(t *testing.T) {
	t.Parallel()
	source := etcdtest.Start(t, etcdtest.Options{Flags: []string{"--bcrypt-cost=4"}})
	target, learner := etcdtest.Start(t, etcdtest.Options{}), etcdtest.New(t, etcdtest.Options{}).NewMember("standby-learner")
	o := agentapi.LearnerOptions{
		Source: agentapi.Etcd{Endpoints: source.Endpoints(), CredentialsDir: enableAuth(t, source.Client())},
		Target: agentapi.Etcd{Endpoints: target.Endpoints()}, AdminUser: "operator",
		Name: learner.Name, PeerURL: learner.PeerURL, DataDir: learner.DataDir, MetricsURL: learner.MetricsURL,
	}
	root := login(t, source.Members[0].ClientURL, "root")
	lease := grant(t, root, 900)
	_, err := root.Compact(t.Context(), put(t, root, "/app/old", "x", clientv3.WithLease(lease)))
	must(t, err)
	l, stop := startLearner(t, o)
	awaitRefusal(t, l, agentapi.ReasonAuthMismatch, "etcdctl user add operator")
	addUser(t, root, "operator", "root")
	first := joinLearner(t, l, learner, "")
	learner.Wipe()
	joinLearner(t, l, learner, first)

	addUser(t, root, "app", "app")
	last := put(t, root, "/app/new", "x")
	awaitSynced(t, l)
	source.Members[0].Kill()
	awaitRefusal(t, l, agentapi.ReasonSourceUnreachable, "")
	stop()
	learner.Stop()
	promoteLearner(t, o, target.Members[0], last)

	app := login(t, target.Members[0].ClientURL, "app")
	if got := get(t, app, "/app/", clientv3.WithPrefix()); got.Count != 2 || got.Kvs[1].Lease != int64(lease) ||
		got.Kvs[0].ModRevision != last || put(t, app, "/app/next", "") <= agentapi.MirrorHeadroom {
		t.Errorf("the promoted target has %v", got.Kvs)
	}
	if _, err := app.Put(t.Context(), "/other", ""); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Errorf("a write outside the user's role: got %v", err)
	}
}

func promoteLearner(t *testing.T, o agentapi.LearnerOptions, target *etcdtest.Member, revision int64) {
	ca, err := pki.NewAuthority("agent", time.Now(), time.Hour*24)
	must(t, err)
	o.Promote, o.Server.Listen = true, etcdtest.Address(t)
	o.Server.TLSDir, _ = etcdtest.IssueDir(t, ca, agentapi.ServerName)
	l, _ := startLearner(t, o)
	s := await(t, l, "the database", func(s agentapi.MirrorStatus) bool { return s.Promoted && s.TargetClusterID != "" })
	if s.SourceReachable || s.Revision != revision {
		t.Errorf("got %+v, want revision %d and an unreachable source", s, revision)
	}
	target.Stop()
	seedMember(t, target, seed.Options{From: agentapi.FromPrepare, PrepareURL: "https://" + o.Server.Listen, TLSDir: o.Server.TLSDir})
}
