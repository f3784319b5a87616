package inspect

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// authenticationConfigMap is where aggregated API servers and controllers get the CAs that they trust.
const authenticationConfigMap = "extension-apiserver-authentication"

// unreachableIssuers sends a TokenReview with an expired token for each OIDC issuer. The API server rejects the token
// without contacting the issuer, and its error shows whether it has ever fetched the issuer's configuration.
func (t Tenant) unreachableIssuers(ctx context.Context) []string {
	return slices.DeleteFunc(slices.Clone(t.Issuers), func(issuer string) bool {
		review := &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: expiredToken(issuer)}}
		review, err := t.API.AuthenticationV1().TokenReviews().Create(ctx, review, metav1.CreateOptions{})
		if err != nil {
			return !slices.Contains(t.Previous.UnreachableIssuers, issuer)
		}
		return !strings.Contains(review.Status.Error, "authenticator not initialized")
	})
}

func expiredToken(issuer string) string {
	claims, _ := json.Marshal(map[string]any{"iss": issuer, "exp": 1}) // Strings and numbers always encode.
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"RS256"}`)) + "." + encode(claims) + "." + encode([]byte("none"))
}

// removeRetiredCAs resets the CA bundles in authenticationConfigMap, because API servers only add CAs and a restore
// brings old ones back. current is true only if there was nothing to remove, since an API server may add a CA again.
func (t Tenant) removeRetiredCAs(ctx context.Context) (current bool, refusal string) {
	configMaps := t.API.CoreV1().ConfigMaps(metav1.NamespaceSystem)
	published, err := configMaps.Get(ctx, authenticationConfigMap, metav1.GetOptions{})
	if err != nil {
		return apierrors.IsNotFound(err), ""
	}
	current = true
	for key, trusted := range map[string][]byte{"client-ca-file": t.ClientCAs, "requestheader-client-ca-file": t.FrontProxyCAs} {
		if hasOtherCAs([]byte(published.Data[key]), trusted) {
			published.Data[key], current = string(trusted), false
		}
	}
	if current {
		return true, ""
	}
	if _, err := configMaps.Update(ctx, published, metav1.UpdateOptions{}); IsRefusal(err) {
		return false, agentpod.Truncate(err.Error())
	}
	return false, ""
}

// hasOtherCAs reports whether published has a CA that trusted lacks. It is false if either bundle does not parse.
func hasOtherCAs(published, trusted []byte) bool {
	have, _ := cert.ParseCertsPEM(published)
	want, err := cert.ParseCertsPEM(trusted)
	untrusted := func(ca *x509.Certificate) bool { return !slices.ContainsFunc(want, ca.Equal) }
	return err == nil && slices.ContainsFunc(have, untrusted)
}
