package joined

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// operationTimeout bounds an upgrade, or half of a rotation.
const operationTimeout = 12 * time.Minute

// Requests counts what a client with retries sent during an operation.
type Requests struct{ Sent, Failed int }

// Upgrade raises the version while a client uses the tenant, and kills the operator in each phase of the upgrade.
func (c *Cluster) Upgrade(version string) (r Requests) {
	c.Helper()
	c.CreateMarker("probe")
	c.underLoad(&r, func() {
		c.Kubectl("patch", "tenantcluster", c.Name, "--type=merge", "-p", fmt.Sprintf(`{"spec":{"version":%q}}`, version))
		c.killInEachPhase("{.status.upgrade['phase','message','blockedBy']}", "APIServers", "Controllers", "Completed")
	})
	if got := c.Get("{.status.version}"); got != version {
		c.Errorf("status.version is %s after the upgrade to %s", got, version)
	}
	return r
}

// RotateCA rotates the CA as the guide describes, while a client uses the tenant, and kills the operator in each phase.
func (c *Cluster) RotateCA() (r Requests) {
	c.Helper()
	const phase = `{.status.rotations[?(@.name=="ca")]['phase','message']}`
	c.underLoad(&r, func() {
		c.CLI("rotate", "start", c.Name, "ca")
		c.killInEachPhase(phase, "Preparing", "Switching", "WaitingForClients")
		c.Shell(c.CLI("rotate", "node-script", c.Name))
	})
	c.Reconnect()
	c.underLoad(&r, func() {
		c.CLI("rotate", "confirm", c.Name, "ca")
		c.killInEachPhase(phase, "Retiring", "Completed")
		c.Shell(c.CLI("rotate", "node-script", c.Name))
	})
	c.Reconnect()
	return r
}

func (c *Cluster) underLoad(r *Requests, operation func()) {
	c.Helper()
	prober := hosted.Probe(c.Tenant)
	operation()
	sent, failed := prober.Stop()
	r.Sent, r.Failed = r.Sent+sent, r.Failed+failed
	prober.MustHaveSeenNoFailure(100)
}

// killInEachPhase polls the phase at jsonpath until it is the last expected one, and kills the operator whenever a new
// phase other than Completed begins. It fails the test if an expected phase was not seen.
func (c *Cluster) killInEachPhase(jsonpath string, expected ...string) {
	c.Helper()
	var seen []string
	last := expected[len(expected)-1]
	c.Eventually("phase "+last, operationTimeout, func(ctx context.Context) (bool, string) {
		out, err := c.Field(ctx, jsonpath)
		phase, _, _ := strings.Cut(out, " ")
		if err == nil && phase != "" && !slices.Contains(seen, phase) {
			seen = append(seen, phase)
			c.Logf("%s %s", time.Now().Format(time.TimeOnly), out)
			if phase != "Completed" {
				hosted.Kill(c.Scenario, hosted.MasterOperator)
			}
		}
		return phase == last, fmt.Sprint(out, err)
	})
	for _, phase := range expected {
		if !slices.Contains(seen, phase) {
			c.Errorf("phase %s was not seen, only %v", phase, seen)
		}
	}
}
