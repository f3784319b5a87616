package promclient

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"golang.org/x/net/http/httpguts"
)

// TenantHeader selects the tenant in Mimir and Cortex.
const TenantHeader = "X-Scope-OrgID"

const (
	defaultTimeout          = 30 * time.Second
	defaultMaxResponseBytes = 64 << 20 // about 100,000 series of an instant query
)

// Options configure a Client. Only URL is required. Every file is read again for each request, so rotated credentials
// take effect without a restart.
type Options struct {
	// URL is the base URL of the HTTP API, without /api/v1.
	URL string
	// Tenant is sent in the X-Scope-OrgID header.
	Tenant string
	// Header is one more header for every request, as "Name: value". It cannot be Authorization.
	Header string
	// TokenFile contains a bearer token.
	TokenFile string
	// Username and PasswordFile are used for basic authentication.
	Username, PasswordFile string
	// CAFile contains the CA bundle that verifies the server, in place of the system roots.
	CAFile string
	// CertFile and KeyFile contain the client certificate and key for mutual TLS.
	CertFile, KeyFile string
	// Timeout limits one query. The default is 30 seconds.
	Timeout time.Duration
	// MaxResponseBytes limits one response after decompression. The default is 64 MiB.
	MaxResponseBytes int64
	// UserAgent identifies the caller.
	UserAgent string
	// Transport replaces the transport that is otherwise built from the authentication and TLS options.
	Transport http.RoundTripper
}

// BindFlags registers the --prometheus-* flags for tenant, authentication, TLS and timeout. The caller registers its
// own flag for the URL.
func (o *Options) BindFlags(f *pflag.FlagSet) {
	f.StringVar(&o.Tenant, "prometheus-tenant", "", "Tenant ID for Mimir or Cortex, sent in the X-Scope-OrgID header.")
	f.StringVar(&o.Header, "prometheus-header", "", `Extra header for every Prometheus request, as "Name: value".`)
	f.StringVar(&o.TokenFile, "prometheus-token-file", "", "File with a bearer token for Prometheus.")
	f.StringVar(&o.Username, "prometheus-username", "", "Username for basic authentication to Prometheus.")
	f.StringVar(&o.PasswordFile, "prometheus-password-file", "", "File with the password for --prometheus-username.")
	f.StringVar(&o.CAFile, "prometheus-ca-file", "",
		"CA bundle that verifies the Prometheus server certificate. If empty, the system roots are used.")
	f.StringVar(&o.CertFile, "prometheus-cert-file", "", "Client certificate for mutual TLS with Prometheus.")
	f.StringVar(&o.KeyFile, "prometheus-key-file", "", "Private key for --prometheus-cert-file.")
	f.DurationVar(&o.Timeout, "prometheus-timeout", defaultTimeout, "Timeout for one Prometheus query.")
}

func (o *Options) validate() error {
	switch {
	case o.PasswordFile != "" && o.Username == "":
		return errors.New("a Prometheus password file requires a username")
	case o.TokenFile != "" && o.Username != "":
		return errors.New("both a bearer token and basic authentication are configured for Prometheus; use only one")
	case (o.CertFile == "") != (o.KeyFile == ""):
		return errors.New("mutual TLS with Prometheus requires both a certificate file and a key file")
	case o.Timeout < 0 || o.MaxResponseBytes < 0:
		return fmt.Errorf("the Prometheus timeout (%s) and response size limit (%d) must not be negative",
			o.Timeout, o.MaxResponseBytes)
	}
	return nil
}

// headers returns the headers of every request. Its errors omit the values, which may be secret.
func (o *Options) headers() (http.Header, error) {
	headers := http.Header{}
	if o.Header != "" {
		name, value, _ := strings.Cut(o.Header, ":")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		if !httpguts.ValidHeaderFieldName(name) || value == "" || !httpguts.ValidHeaderFieldValue(value) {
			return nil, errors.New(`invalid Prometheus header: expected "Name: value" on one line`)
		}
		headers.Set(name, value)
	}
	switch {
	case headers.Get("Authorization") != "":
		return nil, errors.New("invalid Prometheus header: set Authorization with a token file or a password file")
	case o.Tenant == "":
		return headers, nil
	case !httpguts.ValidHeaderFieldValue(o.Tenant):
		return nil, errors.New("invalid Prometheus tenant: it contains control characters")
	case headers.Get(TenantHeader) != "":
		return nil, errors.New("the Prometheus tenant is set twice; remove the extra " + TenantHeader + " header")
	}
	headers.Set(TenantHeader, o.Tenant)
	return headers, nil
}
