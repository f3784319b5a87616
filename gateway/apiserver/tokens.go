package apiserver

import (
	"context"
	"crypto/sha256"
	"net/http"
	"time"

	"golang.org/x/sync/singleflight"
	"k8s.io/utils/lru"
)

const (
	maxTokens  = 8192
	maxReviews = 8 // at a time
	// reviewTimeout is the longest that a request waits for the name of its user.
	reviewTimeout = 2 * time.Second
	reviewTTL     = 10 * time.Minute
	reviewRetry   = 5 * time.Second
)

// tokenUsers resolves bearer tokens to user names with TokenReviews, for rules and accounting only: the API server
// still authenticates every request. Claims inside a token are never read. Tokens are stored as hashes.
type tokenUsers struct {
	client  *ownClient
	cache   *lru.Cache
	pending singleflight.Group
	slots   chan struct{}
}

type reviewedToken struct {
	user    string
	expires time.Time
}

func newTokenUsers(client *ownClient) *tokenUsers {
	return &tokenUsers{client: client, cache: lru.New(maxTokens), slots: make(chan struct{}, maxReviews)}
}

// lookup returns the token's hash and its user, which is empty unless a TokenReview has confirmed it. If wait is false,
// the review of a new token runs in the background.
func (t *tokenUsers) lookup(token string, wait bool) (hash, user string) {
	sum := sha256.Sum256([]byte(token))
	hash = string(sum[:])
	cached, _ := t.cache.Get(hash)
	known, _ := cached.(reviewedToken)
	if time.Now().Before(known.expires) {
		return hash, known.user
	}
	result := t.pending.DoChan(hash, func() (any, error) {
		next := reviewedToken{known.user, time.Now().Add(reviewTimeout + reviewRetry)}
		if user := t.review(token); user != "" {
			next = reviewedToken{user, time.Now().Add(reviewTTL)}
		}
		t.cache.Add(hash, next)
		return next.user, nil
	})
	if known.user != "" || !wait { // a token's user does not change, so the review need not be awaited
		return hash, known.user
	}
	return hash, (<-result).Val.(string)
}

// review returns the user, or "" if the token is invalid or the review failed.
func (t *tokenUsers) review(token string) string {
	ctx, cancel := context.WithTimeout(context.Background(), reviewTimeout)
	defer cancel()
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
	case <-ctx.Done():
		return ""
	}
	request := map[string]any{
		"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": map[string]string{"token": token},
	}
	var review struct {
		Status struct {
			Authenticated bool
			User          struct{ Username string }
		}
	}
	err := t.client.call(ctx, http.MethodPost, "/apis/authentication.k8s.io/v1/tokenreviews", request, &review)
	if err != nil || !review.Status.Authenticated {
		return ""
	}
	return review.Status.User.Username
}
