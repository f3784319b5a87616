package prometheus

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"time"

	"github.com/metapilot/metapilot/internal/promclient"
)

// Options configure the source. Only URL is required.
type Options struct {
	// URL is the base URL of the HTTP API, without /api/v1.
	URL string
	// Matchers are added to every query, such as cluster="one". They are required if the server has several clusters.
	Matchers string
	// Window is the range for the CPU rate and the memory peak. It should cover two to four scrapes. Default: 2m.
	Window time.Duration
	// Labels identify the container in a series.
	Labels Labels
	// Header is added to every request, in the form "Name: value".
	Header string
	// Tenant is sent in the X-Scope-OrgID header.
	Tenant string
	// TokenFile holds a bearer token. Like all files here, it is read again for every request.
	TokenFile string
	// Username and PasswordFile are used for basic authentication.
	Username, PasswordFile string
	// CertFile and KeyFile hold the client certificate and key for mutual TLS.
	CertFile, KeyFile string
	// CAFile replaces the system's CA certificates. It is read again when it changes.
	CAFile string
	// Timeout limits each query. Default: 30s.
	Timeout time.Duration
	// MaxAnswer limits the size of a response in bytes. Default: 64 MiB, enough for 100,000 containers.
	MaxAnswer int64
}

// Labels are the label names of cAdvisor's series. The defaults are namespace, pod and container.
type Labels struct{ Namespace, Pod, Container string }

var (
	matchers  = regexp.MustCompile(`^` + matcher + `(,` + matcher + `)*$`)
	labelName = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)
)

const matcher = `\s*[a-zA-Z_][a-zA-Z0-9_]*\s*(=|!=|=~|!~)\s*"([^"\\\n]|\\.)*"\s*`

// complete applies the defaults and validates the options.
func (o Options) complete() (Options, error) {
	o.Window = cmp.Or(o.Window, 2*time.Minute)
	o.Labels = Labels{cmp.Or(o.Labels.Namespace, "namespace"), cmp.Or(o.Labels.Pod, "pod"), cmp.Or(o.Labels.Container, "container")}
	return o, errors.Join(o.checkURL(), o.checkLabels(), o.checkWindow())
}

// checkURL is stricter than the Prometheus client, because a controller's flags are visible in its pod spec.
func (o Options) checkURL() error {
	u, err := url.Parse(o.URL)
	switch {
	case err != nil: // The client reports it.
	case u.User != nil:
		return errors.New("invalid Prometheus URL: it contains credentials; use a password file or a token file")
	case u.RawQuery != "", u.Fragment != "":
		return errors.New("invalid Prometheus URL: it must not have a query or a fragment")
	}
	return nil
}

func (o Options) checkLabels() error {
	var all []error
	if o.Matchers != "" && !matchers.MatchString(o.Matchers) {
		all = append(all, fmt.Errorf(`invalid Prometheus matchers %q: expected a list like cluster="one",job=~"a|b"`, o.Matchers))
	}
	l := o.Labels
	for _, name := range []string{l.Namespace, l.Pod, l.Container} {
		if !labelName.MatchString(name) {
			all = append(all, fmt.Errorf("invalid Prometheus label name %q", name))
		}
	}
	if l.Namespace == l.Pod || l.Pod == l.Container || l.Container == l.Namespace {
		all = append(all, fmt.Errorf("the Prometheus labels for namespace, pod and container must differ, got %q, %q and %q",
			l.Namespace, l.Pod, l.Container))
	}
	return errors.Join(all...)
}

func (o Options) checkWindow() error {
	if o.Window < time.Second || o.Window > step {
		return fmt.Errorf("invalid Prometheus window %s: must be between 1s and %s", o.Window, step)
	}
	return nil
}

func (o Options) client() promclient.Options {
	return promclient.Options{
		URL: o.URL, Tenant: o.Tenant, Header: o.Header,
		TokenFile: o.TokenFile, Username: o.Username, PasswordFile: o.PasswordFile,
		CAFile: o.CAFile, CertFile: o.CertFile, KeyFile: o.KeyFile,
		Timeout: o.Timeout, MaxResponseBytes: o.MaxAnswer, UserAgent: "metapilot-recommender",
	}
}
