package console

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/rest"
)

const (
	// viewerTTL is how long a token stays authenticated, and a denial stays cached.
	viewerTTL  = time.Minute
	maxViewers = 1024
)

type authenticator interface {
	// authenticate checks a token. A nil viewer stands for a user who may see everything that the console can read.
	authenticate(ctx context.Context, token string) (*viewer, error)
}

// runToken is the random token of a local console. It keeps out other users of the machine, and web pages.
type runToken string

func (t runToken) authenticate(_ context.Context, token string) (*viewer, error) {
	if subtle.ConstantTimeCompare([]byte(token), []byte(t)) != 1 {
		return nil, unauthorized("Open the link that metapilot console printed, or paste its token. Each run has a new one.")
	}
	return nil, nil
}

// tokenAuthenticator lets the API server authenticate each viewer's bearer token.
type tokenAuthenticator struct {
	config  *rest.Config              // Without the console's own credentials.
	viewers *utilcache.LRUExpireCache // By digest of the token.
}

func newTokenAuthenticator(config *rest.Config) *tokenAuthenticator {
	return &tokenAuthenticator{rest.AnonymousClientConfig(config), utilcache.NewLRUExpireCache(maxViewers)}
}

func (a *tokenAuthenticator) authenticate(ctx context.Context, token string) (*viewer, error) {
	if token == "" {
		return nil, unauthorized("Sign in with a bearer token for the meta cluster. You will see what your RBAC allows.")
	}
	digest := sha256.Sum256([]byte(token))
	if cached, found := a.viewers.Get(digest); found {
		return cached.(*viewer), nil
	}
	config := rest.CopyConfig(a.config)
	config.BearerToken = token
	c, err := newClient(config)
	if err != nil {
		return nil, err
	}
	review := &authenticationv1.SelfSubjectReview{}
	switch err := c.Create(ctx, review); {
	case apierrors.IsUnauthorized(err) || apierrors.IsForbidden(err):
		return nil, errTokenRejected
	case err != nil:
		return nil, fmt.Errorf("checking your token: %w", err)
	}
	v := &viewer{name: review.Status.UserInfo.Username, config: config, client: c}
	a.viewers.Add(digest, v, viewerTTL)
	return v, nil
}

var errTokenRejected = unauthorized("The API server rejected the token. It may have expired.")
