package program

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// ProxiedAuthorizationHeader replaces Authorization in requests through the API server's pod proxy, which removes that.
const ProxiedAuthorizationHeader = "X-Metapilot-Authorization"

const (
	reviewTTL       = time.Minute
	reviewTimeout   = 10 * time.Second
	reviewCacheSize = 1024
	// The rate limit for reviews of tokens that were never allowed, so that they cannot overload the API server.
	reviewsPerSecond, reviewBurst = 5, 20
	// knownTokenTTL is how long an allowed token stays exempt from that limit.
	knownTokenTTL = time.Hour
)

func (o *Options) metricsOptions() metricsserver.Options {
	options := metricsserver.Options{BindAddress: o.metricsAddress}
	if o.metricsSecure {
		options.SecureServing, options.CertDir, options.FilterProvider = true, o.metricsCertDir, newMetricsFilter
	}
	return options
}

// checkMetrics loads the certificate, because the server would silently replace a missing one with a self-signed one.
func (o *Options) checkMetrics() error {
	if o.metricsCertDir == "" {
		return nil
	}
	if !o.metricsSecure {
		return errors.New("--metrics-cert-dir requires --metrics-secure")
	}
	_, err := tls.LoadX509KeyPair(
		filepath.Join(o.metricsCertDir, corev1.TLSCertKey), filepath.Join(o.metricsCertDir, corev1.TLSPrivateKeyKey))
	if err != nil {
		return fmt.Errorf("invalid --metrics-cert-dir: %w", err)
	}
	return nil
}

// metricsAuthorizer delegates to the API server. controller-runtime's own filter would link k8s.io/apiserver's server
// packages into every controller.
type metricsAuthorizer struct {
	client  kubernetes.Interface
	allowed *utilcache.LRUExpireCache // time of the last successful review, by digest of token and path
	limiter flowcontrol.PassiveRateLimiter
}

func newMetricsFilter(config *rest.Config, httpClient *http.Client) (metricsserver.Filter, error) {
	client, err := kubernetes.NewForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, err
	}
	a := metricsAuthorizer{
		client: client, allowed: utilcache.NewLRUExpireCache(reviewCacheSize),
		limiter: flowcontrol.NewTokenBucketPassiveRateLimiter(reviewsPerSecond, reviewBurst),
	}
	return func(log logr.Logger, next http.Handler) (http.Handler, error) {
		return http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
			status, err := a.authorize(request)
			if err != nil {
				log.Error(err, "Failed to authorize a metrics request")
			}
			if status != http.StatusOK {
				http.Error(w, http.StatusText(status), status)
				return
			}
			next.ServeHTTP(w, request)
		}), nil
	}, nil
}

func (a metricsAuthorizer) authorize(request *http.Request) (status int, err error) {
	header := cmp.Or(request.Header.Get(ProxiedAuthorizationHeader), request.Header.Get("Authorization"))
	scheme, token, _ := strings.Cut(header, " ")
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return http.StatusUnauthorized, nil
	}
	key := sha256.Sum256([]byte(token + "\n" + request.URL.Path))
	reviewed, known := a.allowed.Get(key)
	if known && time.Since(reviewed.(time.Time)) < reviewTTL {
		return http.StatusOK, nil
	}
	if !known && !a.limiter.TryAccept() {
		return http.StatusTooManyRequests, nil
	}
	ctx, cancel := context.WithTimeout(request.Context(), reviewTimeout)
	defer cancel()
	if status, err = a.review(ctx, token, request.URL.Path); err != nil {
		return http.StatusServiceUnavailable, err
	}
	if status == http.StatusOK { // Rejections are not cached, so that new RBAC takes effect at once.
		a.allowed.Add(key, time.Now(), knownTokenTTL)
	}
	return status, nil
}

func (a metricsAuthorizer) review(ctx context.Context, token, path string) (int, error) {
	identity, err := a.client.AuthenticationV1().TokenReviews().Create(ctx,
		&authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: token}}, metav1.CreateOptions{})
	if err != nil || !identity.Status.Authenticated {
		return http.StatusUnauthorized, err
	}
	user := identity.Status.User
	spec := authorizationv1.SubjectAccessReviewSpec{
		User: user.Username, UID: user.UID, Groups: user.Groups, Extra: map[string]authorizationv1.ExtraValue{},
		NonResourceAttributes: &authorizationv1.NonResourceAttributes{Verb: "get", Path: path},
	}
	for name, values := range user.Extra {
		spec.Extra[name] = authorizationv1.ExtraValue(values)
	}
	access, err := a.client.AuthorizationV1().SubjectAccessReviews().Create(ctx,
		&authorizationv1.SubjectAccessReview{Spec: spec}, metav1.CreateOptions{})
	if err != nil || !access.Status.Allowed {
		return http.StatusForbidden, err
	}
	return http.StatusOK, nil
}
