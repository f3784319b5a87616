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

// Options say where events go, and how.
type Options struct {
	URL    string // of the receiver; empty for none
	Source string // of the events, by which a receiver tells meta clusters apart
	// Files, each empty for none. All are read again when they change.
	TokenFile, CAFile, CertificateFile, KeyFile string
	PlainHTTP                                   bool          // the receiver's URL may be http
	Timeout                                     time.Duration // of one try
	Replay                                      time.Duration // so far back events are sent again after a start
}

// mostReplay is for how long events are worth sending.
const mostReplay = 24 * time.Hour

// Check tells what is wrong with the options.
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
	case o.Replay < 0 || o.Replay > mostReplay:
		return fmt.Errorf("--events-replay %s: must be between 0 (no replay) and %s",
			model.ShortDuration(o.Replay), model.ShortDuration(mostReplay))
	case (o.CertificateFile == "") != (o.KeyFile == ""):
		return errors.New("--events-certificate-file and --events-key-file must be set together")
	}
	return o.checkURL()
}

// checkURL never repeats the URL: it may have a secret.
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

// client of the receiver. It follows no redirect: the token is for the receiver that was named.
func (o *Options) client() (*http.Client, error) {
	to, err := transport.New(&transport.Config{
		UserAgent: "metapilot-events", BearerTokenFile: o.TokenFile, TLS: transport.TLSConfig{CAFile: o.CAFile, CertFile: o.CertificateFile, KeyFile: o.KeyFile},
	})
	if err != nil {
		return nil, fmt.Errorf("reading the token (%q) or the certificates (%q, %q, %q) for events: %w", o.TokenFile, o.CAFile, o.CertificateFile, o.KeyFile, err)
	}
	return &http.Client{
		Transport: to, Timeout: o.Timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}
