package check

import "errors"

// State is what the status of a tenant claims.
type State int

// The states of a tenant.
const (
	unknown State = iota
	// Ready claims that the tenant is usable.
	Ready
	// Hibernated claims that it does not run.
	Hibernated
	// Explained is not Ready, and Reconciling or Stalled with a message. Such a tenant may or may not serve.
	Explained
	// Unexplained is not Ready, and neither Reconciling nor Stalled with a message.
	Unexplained
)

// Status is the state of a tenant, with its conditions for messages.
type Status struct {
	State      State
	Conditions string
}

func (c *Checker) compareStatus(status Status, probeErr error) error {
	return errors.Join(
		c.failIfPersistent(ReadyMeansUsable, "", status.State == Ready && probeErr != nil,
			"the tenant is Ready, but every probe has failed: %v", probeErr),
		c.failIfPersistent(NotReadyIsExplained, "", status.State == Unexplained && probeErr == nil,
			"the tenant serves, but is neither Ready, Reconciling nor Stalled with a message: %s", status.Conditions),
		c.failIfPersistent(HibernatedMeansStopped, "", status.State == Hibernated && probeErr == nil,
			"the tenant is Hibernated, but serves: %s", status.Conditions),
	)
}
