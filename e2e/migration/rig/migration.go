package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// Step is a point in a migration after which a test can inject a fault.
type Step string

// The steps, in order. AwaitingSeed and Seeded occur only if Options.Seed is set.
const (
	Started      Step = "Started"
	AwaitingSeed Step = "AwaitingSeed"
	Seeded       Step = "Seeded"
	Ready        Step = "Ready"
	Fenced       Step = "Fenced"
	ReadsPaused  Step = "ReadsPaused"
	Sealed       Step = "Sealed"
	// HalfCommitted is reached when only the first gateway replica has received the commit.
	HalfCommitted Step = "HalfCommitted"
	Committed     Step = "Committed"
	// HalfRouted is reached when only the first gateway replica has been told to switch to the target.
	HalfRouted Step = "HalfRouted"
	Routed     Step = "Routed"
)

const (
	maxAttempts = 20
	// maxLag is by how many revisions the target may lag behind the source when a cutover starts.
	maxLag = 100
)

// Migration moves keys from one etcd to another, taking the operator's steps as agentapi describes them. During the
// cutover, a fence in the gateways blocks writes to these keys, and the agent's seal finalizes the copy.
type Migration struct {
	From, To *Etcd
	// Options configure the agent. The rig fills in the ID, the endpoints, the server and the scratch directory.
	Options agentapi.MigrateOptions
	// Budget is how long a fence may last. It defaults to 5 seconds.
	Budget time.Duration
	// After is called after each step, and again if it is repeated. It may be nil.
	After func(Step)

	Agent  *Process
	Client *agentapi.Client
	Seal   agentapi.Seal
	// Attempts counts the fences, and Fence is how long the successful one lasted.
	Attempts int
	Fence    time.Duration

	rig *Rig
}

// Start runs the preflight and the agent, and returns when the target is ready for the cutover.
func (r *Rig) Start(m *Migration) {
	r.t.Helper()
	_, err := r.Preflight(m)
	Must(r.t, err)
	m.Options.ScratchDir = r.t.TempDir()
	m.Agent, m.Client = m.StartAgent()
	m.reach(Started)
	if m.Options.Seed {
		m.seed()
	}
	m.awaitReady()
}

// Preflight completes the options, and checks the migration.
func (r *Rig) Preflight(m *Migration) (agentapi.Result, error) {
	m.rig, m.Options.ID = r, r.newName("migration")
	m.Options.Source.Endpoints, m.Options.Target.Endpoints = []string{m.From.AgentURL}, []string{m.To.AgentURL}
	o := m.Options
	o.Preflight = true
	return r.runAgent(o.Args())
}

// runAgent runs an etcd-agent command until it exits. If the agent refuses the task, the refusal is the error.
func (r *Rig) runAgent(args []string) (agentapi.Result, error) {
	path := filepath.Join(r.t.TempDir(), "result")
	exit := Start(r.t, Build(r.t, "etcd-agent"), append(args, "--result-file="+path)...).Wait()
	message, _ := os.ReadFile(path)
	result, err := agentapi.ParseResult(string(message))
	if result.Refusal != nil {
		return result, result.Refusal
	}
	return result, cmp.Or(exit, err)
}

// StartAgent starts an agent of the migration.
func (m *Migration) StartAgent() (*Process, *agentapi.Client) {
	r := m.rig
	m.Options.Server = agentapi.Server{Listen: etcdtest.Address(r.t), TLSDir: r.tlsDir}
	client, err := agentapi.NewClient("https://"+m.Options.Server.Listen, r.ca.Cert, r.pair.Cert, r.pair.Key)
	Must(r.t, err)
	return Start(r.t, Build(r.t, "etcd-agent"), m.Options.Args()...), client
}

func (m *Migration) reach(step Step) {
	if m.After != nil {
		m.After(step)
	}
}

// Await polls the agent's status. Its timeout starts again with each 64 MiB that the agent reads.
func (m *Migration) Await(done func(agentapi.MigrateStatus) bool) (status agentapi.MigrateStatus) {
	m.rig.t.Helper()
	for finished := false; !finished; {
		before := status.ProcessedBytes >> 26
		etcdtest.Eventually(m.rig.t, func(ctx context.Context) (err error) {
			if status, err = m.Client.MigrateStatus(ctx); err != nil {
				return err
			}
			finished = done(status)
			if !finished && status.ProcessedBytes>>26 == before {
				return fmt.Errorf("the agent's status is %+v", status)
			}
			return nil
		})
	}
	return status
}

func (m *Migration) seed() {
	awaitsSeed := func(s agentapi.MigrateStatus) bool { return s.Phase == agentapi.MigrateAwaitingSeed }
	m.Await(awaitsSeed)
	m.To.Kill()
	m.reach(AwaitingSeed)
	m.Await(awaitsSeed)
	_, err := m.rig.runAgent(agentapi.SeedOptions{
		From: agentapi.FromPrepare, PrepareURL: "https://" + m.Options.Server.Listen, TLSDir: m.rig.tlsDir,
		RestoreID: m.Options.ID, DataDir: m.To.DataDir, Name: m.To.Name, PeerURL: m.To.PeerURL,
	}.Args())
	Must(m.rig.t, err)
	m.To.Start()
	m.To.WaitReady()
	m.reach(Seeded)
}

// awaitReady waits until the target has caught up. It also undoes the seal of an abandoned cutover attempt.
func (m *Migration) awaitReady() {
	m.rig.t.Helper()
	m.Await(func(s agentapi.MigrateStatus) bool {
		if s.Seal != nil {
			_ = m.Client.Unseal(m.rig.t.Context(), s.Seal.Fence) // A failure shows in the next status.
		}
		return s.Phase == agentapi.MigrateReady && s.Lag() <= maxLag
	})
}

// Cutover moves the gateways' clients to the target, and retries with a new fence if needed. The agent keeps running.
func (m *Migration) Cutover() {
	r := m.rig
	r.t.Helper()
	r.addBackend(m.To)
	for {
		r.mustPush(r.Gateways)
		m.reach(Ready)
		m.awaitReady()
		start := time.Now()
		m.Attempts++
		err := m.commit()
		if err == nil {
			err = m.route()
		}
		if err == nil {
			m.Fence = time.Since(start)
			m.reach(Routed)
			return
		}
		r.t.Logf("giving up a fence: %v", err)
		if m.Attempts == maxAttempts {
			r.t.Fatal("no cutover has succeeded")
		}
		r.configure(func(routing *etcdgatewayapi.Routing) { routing.Fences = nil })
	}
}

// commit fences writes, pauses reads, seals the copy and commits the fence. After that, the gateways can switch.
func (m *Migration) commit() (err error) {
	r := m.rig
	fence := etcdgatewayapi.Fence{
		ID: r.newName("fence"), Prefix: m.Options.Prefix, Deadline: time.Now().Add(cmp.Or(m.Budget, 5*time.Second)),
	}
	ctx, cancel := context.WithDeadline(r.t.Context(), fence.Deadline)
	defer cancel()
	if err := m.pushFence(ctx, fence, func(s etcdgatewayapi.FenceStatus) bool { return s.Drained }); err != nil {
		return err
	}
	m.reach(Fenced)
	fence.PauseReads = true
	if err := m.pushFence(ctx, fence, func(s etcdgatewayapi.FenceStatus) bool { return !s.Lifted }); err != nil {
		return err
	}
	m.reach(ReadsPaused)
	if err := retry(ctx, func() error { m.Seal, err = m.Client.Seal(ctx, fence.ID); return err }); err != nil {
		return err
	}
	m.reach(Sealed)
	// Send the commit even after the fence's deadline, because the gateways have to detect and report that it is late.
	ctx, cancel = context.WithTimeout(r.t.Context(), 3*time.Second)
	defer cancel()
	fence.Committed, fence.Route = true, &etcdgatewayapi.Route{
		Prefix: fence.Prefix, Backend: m.To.Backend, MinRevision: m.Seal.MinRevision,
		Previous: etcdgatewayapi.Origin{Backend: m.From.Backend, Revision: m.Seal.SourceRevision},
	}
	r.configure(func(routing *etcdgatewayapi.Routing) { routing.Fences = []etcdgatewayapi.Fence{fence} })
	_ = r.push(ctx, r.Gateways[:1], func(etcdgatewayapi.Status) error { return nil }) // The next push reports a failure.
	m.reach(HalfCommitted)
	if err := m.pushFence(ctx, fence, func(s etcdgatewayapi.FenceStatus) bool { return s.Committed && !s.Lifted }); err != nil {
		return err
	}
	m.reach(Committed)
	return nil
}

func (m *Migration) pushFence(ctx context.Context, f etcdgatewayapi.Fence, ok func(etcdgatewayapi.FenceStatus) bool) error {
	m.rig.configure(func(routing *etcdgatewayapi.Routing) { routing.Fences = []etcdgatewayapi.Fence{f} })
	return retry(ctx, func() error {
		return m.rig.push(ctx, m.rig.Gateways, func(status etcdgatewayapi.Status) error {
			if !ok(status.Fences[0]) {
				return fmt.Errorf("the fence is %+v", status.Fences[0])
			}
			return nil
		})
	})
}

// retry calls try until it succeeds or the context ends. It prefers the last error that the context's end did not
// cause.
func retry(ctx context.Context, try func() error) error {
	last := ctx.Err()
	for ctx.Err() == nil {
		err := try()
		if err == nil {
			return nil
		}
		if ctx.Err() == nil || last == nil {
			last = err
		}
		<-time.After(5 * time.Millisecond)
	}
	return cmp.Or(last, ctx.Err())
}

// route switches the gateway replicas to the target one by one. It returns an error if they have aborted the cutover.
func (m *Migration) route() error {
	r := m.rig
	r.configure(func(routing *etcdgatewayapi.Routing) { routing.Fences[0].Switch = true })
	if m.awaitOutcome(r.Gateways[0]) == etcdgatewayapi.Aborted {
		return errors.New("the replicas have aborted the cutover")
	}
	m.reach(HalfRouted)
	if outcome := m.awaitOutcome(r.Gateways[1]); outcome != etcdgatewayapi.Switched {
		r.t.Fatalf("the first replica has switched, but the second has the outcome %s", outcome)
	}
	r.configure(func(routing *etcdgatewayapi.Routing) {
		*routing = routing.Move(*routing.Fences[0].Route)
		routing.Fences = nil
	})
	r.mustPush(r.Gateways)
	return nil
}

func (m *Migration) awaitOutcome(replica *Gateway) (outcome etcdgatewayapi.Outcome) {
	ctx, cancel := context.WithTimeout(m.rig.t.Context(), etcdtest.Timeout)
	defer cancel()
	Must(m.rig.t, retry(ctx, func() error {
		return m.rig.push(ctx, []*Gateway{replica}, func(status etcdgatewayapi.Status) error {
			outcome = status.Fences[0].Outcome
			if outcome == "" {
				return errors.New("the fence has no outcome")
			}
			return nil
		})
	}))
	return outcome
}

// Rollback returns the migration that moves the keys back after the commit point.
func (m *Migration) Rollback() *Migration {
	back := &Migration{From: m.To, To: m.From, Budget: m.Budget}
	back.Options.Prefix, back.Options.Overwrite = m.Options.Prefix, true
	return back
}
