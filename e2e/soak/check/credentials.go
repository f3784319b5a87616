package check

import (
	"context"
	"errors"
	"fmt"
)

// Credential is a bearer token, or a client certificate with its key in PEM.
type Credential struct {
	Token     string
	Cert, Key []byte
}

type expectedCredential struct {
	Credential
	retired bool
}

// ExpectValid has the checker assert that the tenant accepts a credential. The name identifies it in later calls.
func (c *Checker) ExpectValid(name string, credential Credential) {
	c.credentials.Store(name, expectedCredential{credential, false})
}

// ExpectRetired has the checker assert that the tenant never accepts a credential again.
func (c *Checker) ExpectRetired(name string, credential Credential) {
	c.credentials.Store(name, expectedCredential{credential, true})
}

// Forget stops the checks of a credential, such as while it is being retired.
func (c *Checker) Forget(name string) { c.credentials.Delete(name) }

// authenticateAll returns the result for each valid credential, and a Violation for each accepted retired one.
func (c *Checker) authenticateAll(ctx context.Context) (valid map[string]error, violations error) {
	valid = map[string]error{}
	for name, value := range c.credentials.Range {
		expected := value.(expectedCredential)
		switch err := c.api.Authenticate(ctx, expected.Credential); {
		case !expected.retired:
			valid[name.(string)] = err
		case err == nil:
			violations = errors.Join(violations, Violated(RetiredCredentialsFail, "%s is accepted", name))
		}
	}
	return valid, violations
}

// checkCredentials checks that valid credentials work and retired ones do not. It tolerates a brief rejection, and any
// rejection during an outage: an API server that cannot read a ServiceAccount rejects its tokens.
func (c *Checker) checkCredentials(ctx context.Context, usable bool) error {
	if !usable { // Each request could take until its timeout.
		for name := range c.credentials.Range {
			delete(c.since, timerName(ValidCredentialsWork, name.(string)))
		}
		return nil
	}
	valid, violations := c.authenticateAll(ctx)
	for name, err := range valid {
		violations = errors.Join(violations,
			c.failIfPersistent(ValidCredentialsWork, name, errors.Is(err, ErrRefused), "%s is refused: %v", name, err))
	}
	return violations
}

func (c *Checker) verifyCredentials(ctx context.Context) error {
	valid, failures := c.authenticateAll(ctx)
	for name, err := range valid {
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("authenticating with %s: %w", name, err))
		}
	}
	return failures
}
