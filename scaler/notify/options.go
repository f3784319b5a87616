package notify

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"k8s.io/client-go/transport"

	"github.com/metapilot/metapilot/scaler/model"
)

// Options configure the delivery of events.
type Options struct {
	URL    string // of the receiver; empty disables events
	Source string // the source attribute, which identifies the meta cluster
	// The files are optional, and are reloaded when they change.
	TokenFile, CAFile, CertificateFile, KeyFile string
	PlainHTTP                                   bool          // allow a URL with the scheme http
	Timeout                                     time.Duration // timeout of one delivery attempt
	Replay                                      time.Duration // the age up to which events are sent again after a start
}

const maxReplay = 24 * time.Hour

// Check validates the options.
func (o *Options) Check() error {
	if o.URL == "" {
		if o.TokenFile+o.CAFile+o.CertificateFile+o.KeyFile != "" {
			return errors.New("--events-token-file, --events-ca-file, --events-certificate-file and --events-key-file " +
				"require --events-url")
		}
		return nil
	}
	if _, err := url.Parse(o.Source); err != nil || o.Source == "" {
		return fmt.Errorf("--events-source %q: must be a URI or URI path, such as /metapilot/eu-1", o.Source)
	}
	switch {
	case o.Timeout < 100*time.Millisecond || o.Timeout > time.Minute:
		return fmt.Errorf("--events-timeout %s: must be between 100ms and 1m", model.ShortDuration(o.Timeout))
	case o.Replay < 0 || o.Replay > maxReplay:
		return fmt.Errorf("--events-replay %s: must be between 0 (no replay) and %s",
			model.ShortDuration(o.Replay), model.ShortDuration(maxReplay))
	case (o.CertificateFile == "") != (o.KeyFile == ""):
		return errors.New("--events-certificate-file and --events-key-file must be set together")
	}
	return o.checkURL()
}

// checkURL keeps the URL out of its errors, because it may contain a secret.
func (o *Options) checkURL() error {
	u, err := url.Parse(o.URL)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http":
		return errors.New("--events-url is not a valid URL: use one such as https://events.example.org/metapilot")
	case u.User != nil:
		return errors.New("--events-url must not contain credentials: use --events-token-file or --events-certificate-file")
	case u.Scheme == "http" && o.TokenFile+o.CertificateFile != "":
		return errors.New("--events-url uses http, which would expose the token and cannot present a client " +
			"certificate: use https")
	case u.Scheme == "http" && !o.PlainHTTP:
		return errors.New("--events-url uses http, so events can be read and modified in transit: use https, " +
			"or set --events-plain-http")
	}
	return nil
}

// client returns an HTTP client that follows no redirects, so that the token reaches only the configured receiver.
func (o *Options) client() (*http.Client, error) {
	roundTripper, err := transport.New(&transport.Config{
		UserAgent: "metapilot-events", BearerTokenFile: o.TokenFile, TLS: transport.TLSConfig{CAFile: o.CAFile, CertFile: o.CertificateFile, KeyFile: o.KeyFile},
	})
	if err != nil {
		return nil, fmt.Errorf("reading the token (%q) or the certificates (%q, %q, %q) for events: %w", o.TokenFile, o.CAFile, o.CertificateFile, o.KeyFile, err)
	}
	return &http.Client{
		Transport: roundTripper, Timeout: o.Timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}
