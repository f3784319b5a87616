package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

const runAsAgent = "ETCD_AGENT_TEST_PROCESS"

func TestMain(m *testing.M) {
	if os.Getenv(runAsAgent) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

var must = require.NoError

// drill returns the termination message of a drill, and checks that the exit status agrees with it.
func drill(t *testing.T, storage agentapi.Storage) agentapi.Result {
	t.Helper()
	o := agentapi.PrepareOptions{Storage: storage, Drill: true, ResultFile: filepath.Join(t.TempDir(), "result")}
	root := rootCommand()
	root.SetArgs(o.Args())
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	failure := root.ExecuteContext(t.Context())
	message, err := os.ReadFile(o.ResultFile)
	must(t, err)
	result, err := agentapi.ParseResult(string(message))
	must(t, err)
	if !result.Done || (failure != nil) != (result.Refusal != nil) {
		t.Fatalf("the command returned %v, but reported %s", failure, message)
	}
	return result
}

func TestKilledAgentLeavesAValidBackup(t *testing.T) {
	etcd, random := etcdtest.Start(t, etcdtest.Options{}), rand.New(rand.NewPCG(testseed.Get(t), 0))
	o := agentapi.BackupOptions{
		Storage: agentapi.Storage{Dir: t.TempDir()}, Owner: "a", Endpoints: etcd.Endpoints(), ScratchDir: t.TempDir(),
		DeltaInterval: 10 * time.Millisecond, HashInterval: time.Millisecond, Schedule: "@every 1s", Chains: 1,
	}
	if result := drill(t, o.Storage); result.Refusal == nil || result.Refusal.Reason != agentapi.ReasonNoBackup {
		t.Fatalf("before the first backup: %+v", result)
	}
	acknowledged := startWriter(t, etcd)
	for range 10 {
		agent := exec.Command(os.Args[0], o.Args()...)
		agent.Env, agent.SysProcAttr = append(os.Environ(), runAsAgent+"=1"), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		want := acknowledged.Load()
		must(t, agent.Start())
		etcdtest.Eventually(t, func(context.Context) error {
			if result := drill(t, o.Storage); result.Refusal != nil || result.Revision <= want {
				return fmt.Errorf("waiting to pass revision %d: %+v, %w", want, result, result.Refusal)
			}
			return nil
		})
		time.Sleep(time.Duration(random.IntN(300)) * time.Millisecond)
		agent.Process.Kill()
		agent.Wait()
		if result := drill(t, o.Storage); result.Refusal != nil || result.Revision <= want || result.Keys != result.Revision-1 {
			t.Fatalf("after the kill: %+v, %v", result, result.Refusal)
		}
	}
}

// startWriter adds one key per revision until the test ends.
func startWriter(t *testing.T, etcd *etcdtest.Cluster) *atomic.Int64 {
	client, revision := etcd.Client(), new(atomic.Int64)
	go func() {
		for i := 0; t.Context().Err() == nil; i++ {
			if response, err := client.Put(t.Context(), fmt.Sprint(i), "value"); err == nil {
				revision.Store(response.Header.Revision)
			}
			time.Sleep(5 * time.Millisecond)
		}
	}()
	return revision
}

func TestOptionsSurviveTheCommandLine(t *testing.T) {
	storage := agentapi.Storage{Bucket: "b", Endpoint: "https://s3.example", Prefix: "0", KeyFile: "--a b"}
	backup := agentapi.BackupOptions{
		Storage: storage, Server: agentapi.DefaultServer("/tls"), Owner: "false", Schedule: "0 */6 * * *", Chains: 8,
		Endpoints: []string{"https://a:2379", "https://b:2379"}, DeltaInterval: 2 * time.Second, MinRevision: 1 << 60,
	}
	prepare := agentapi.PrepareOptions{Storage: storage, Time: time.Unix(1_800_000_000, 5).UTC(), AllowForeign: true}
	seed := agentapi.SeedOptions{From: agentapi.FromSurvivor, DryRun: true, MinRevision: 7}
	for _, tc := range []struct {
		want interface{ Args() []string }
		got  interface{ Register(*pflag.FlagSet) }
	}{{&backup, new(agentapi.BackupOptions)}, {&prepare, new(agentapi.PrepareOptions)}, {&seed, new(agentapi.SeedOptions)}} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		tc.got.Register(flags)
		must(t, flags.Parse(tc.want.Args()))
		if diff := cmp.Diff(any(tc.want), any(tc.got)); diff != "" {
			t.Errorf("%q:\n%s", tc.want.Args(), diff)
		}
	}
}
