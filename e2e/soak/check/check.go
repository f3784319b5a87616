// Package check uses a tenant as a client does, and reports when the tenant breaks a guarantee. It reaches only the
// tenant's API, and imports nothing of Metapilot: the caller tells it what the status claims, which credentials are
// retired, and which writes a restore may drop.
package check

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Assertion names a guarantee.
type Assertion string

// The assertions of the checker.
const (
	WritesSurvive           Assertion = "WritesSurvive"
	ReadsAreFresh           Assertion = "ReadsAreFresh"
	RevisionsIncrease       Assertion = "RevisionsIncrease"
	RestoreDropsLaterWrites Assertion = "RestoreDropsLaterWrites"
	SecretsAreReadable      Assertion = "SecretsAreReadable"
	ReadyMeansUsable        Assertion = "ReadyMeansUsable"
	ControllersAct          Assertion = "ControllersAct"
	NotReadyIsExplained     Assertion = "NotReadyIsExplained"
	HibernatedMeansStopped  Assertion = "HibernatedMeansStopped"
	ValidCredentialsWork    Assertion = "ValidCredentialsWork"
	RetiredCredentialsFail  Assertion = "RetiredCredentialsFail"
)

// Violation is a broken guarantee.
type Violation struct {
	Assertion Assertion
	Message   string
}

func (v *Violation) Error() string { return fmt.Sprintf("%s is violated: %s", v.Assertion, v.Message) }

// Violated returns a Violation.
func Violated(assertion Assertion, format string, args ...any) error {
	return &Violation{assertion, fmt.Sprintf(format, args...)}
}

// AssertionOf returns the assertion of a Violation, and "" for any other error.
func AssertionOf(err error) Assertion {
	if v, ok := errors.AsType[*Violation](err); ok {
		return v.Assertion
	}
	return ""
}

const (
	writeInterval = 250 * time.Millisecond
	// writesPerAudit is the number of writes between two audits, each of one resource, the status and the credentials.
	writesPerAudit = 8
)

// Checker checks one tenant. Its methods may be called while Run runs.
type Checker struct {
	api    API
	status func(context.Context) (Status, error)
	grace  time.Duration

	// requests serializes the checks, so that no write of the checker overlaps one of its reads. It guards these fields.
	requests  sync.Mutex
	revisions map[Resource]uint64
	since     map[string]time.Time // when each lasting disagreement was first seen

	history     history
	credentials sync.Map // name -> expectedCredential
}

// New returns a checker. The status may disagree with the API for the grace period, which must cover the time that
// the operator needs to notice a change. While status returns an error, the two are not compared.
func New(api API, status func(context.Context) (Status, error), grace time.Duration) *Checker {
	return &Checker{
		api: api, status: status, grace: grace, revisions: map[Resource]uint64{}, since: map[string]time.Time{},
		history: history{objects: map[key]record{}},
	}
}

// Run writes and reads until the context ends, or until it finds a Violation. A failed request is no violation by
// itself, unless the tenant's status claims that it is Ready.
func (c *Checker) Run(ctx context.Context) error {
	ticker := time.NewTicker(writeInterval)
	defer ticker.Stop()
	for step, lastAudit, audits := 0, time.Now(), 0; ; step++ {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		c.requests.Lock()
		err := c.write(ctx, step)
		// Audits are scheduled by time, not by the number of writes, because writes that time out take seconds each.
		if AssertionOf(err) == "" && time.Since(lastAudit) >= writesPerAudit*writeInterval {
			err = c.audit(ctx, resources[audits%len(resources)])
			lastAudit, audits = time.Now(), audits+1
		}
		c.requests.Unlock()
		if AssertionOf(err) != "" && ctx.Err() == nil {
			return err
		}
	}
}

// audit compares one resource with the history, and checks the status, the controllers, Secrets and credentials. It
// returns only violations, not the errors of failed requests.
func (c *Checker) audit(ctx context.Context, resource Resource) error {
	if err := c.compareList(ctx, resource); AssertionOf(err) != "" {
		return err
	}
	probeErr := c.api.Probe(ctx)
	status, statusErr := c.status(ctx)
	secretsErr := c.readSecrets(ctx, 2)
	if AssertionOf(secretsErr) != "" {
		return secretsErr
	}
	if statusErr != nil {
		status = Status{State: unknown}
	}
	var controllersErr error
	if probeErr == nil {
		controllersErr = c.api.ProbeControllers(ctx)
	}
	return errors.Join(
		c.compareStatus(status, probeErr),
		c.failIfPersistent(ControllersAct, "", status.State == Ready && controllersErr != nil,
			"the tenant is Ready and serves, but its controllers do not act: %v", controllersErr),
		c.failIfPersistent(SecretsAreReadable, "", status.State == Ready && probeErr == nil && secretsErr != nil,
			"the tenant is Ready and serves, but not its Secrets: %v", secretsErr),
		c.checkCredentials(ctx, probeErr == nil),
	)
}

// Verify checks everything once, while no operation runs. Unlike Run, it also returns the error of a failed request.
func (c *Checker) Verify(ctx context.Context) error {
	c.requests.Lock()
	defer c.requests.Unlock()
	if err := c.api.Probe(ctx); err != nil {
		return err
	}
	for _, resource := range resources {
		if err := c.compareList(ctx, resource); err != nil {
			return err
		}
	}
	if err := c.readSecrets(ctx, 100); err != nil {
		return err
	}
	return c.verifyCredentials(ctx)
}

// failIfPersistent tracks since when failing has been true, and returns a Violation after the grace period.
func (c *Checker) failIfPersistent(assertion Assertion, subject string, failing bool, format string, args ...any) error {
	name := timerName(assertion, subject)
	since, seen := c.since[name]
	switch {
	case !failing:
		delete(c.since, name)
	case !seen:
		c.since[name] = time.Now()
	case time.Since(since) > c.grace:
		return Violated(assertion, "since %s, %s", since.Format(time.TimeOnly), fmt.Sprintf(format, args...))
	}
	return nil
}

func timerName(assertion Assertion, subject string) string { return string(assertion) + "/" + subject }
