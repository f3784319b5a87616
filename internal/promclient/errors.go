package promclient

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"unicode"
)

var (
	// ErrPartial marks a response with warnings or a partial-response flag, such as Thanos sends when a store is down.
	// Series may be missing from it, and values may be too low.
	ErrPartial = errors.New("partial response")
	// ErrTooLarge marks a response that exceeds Options.MaxResponseBytes.
	ErrTooLarge = errors.New("response too large")
)

// StatusError is a request that the server rejected or failed to evaluate.
type StatusError struct {
	Code   int // HTTP status code
	detail string
}

func (e *StatusError) Error() string { return fmt.Sprintf("HTTP %d: %s", e.Code, e.detail) }

// errorf returns an error that names the server.
func (c *Client) errorf(format string, args ...any) error {
	return fmt.Errorf("querying Prometheus at %s: %w", c.address, fmt.Errorf(format, args...))
}

// requestError describes a request that produced no complete response.
func (c *Client) requestError(ctx context.Context, err error) error {
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // The URL's query may contain credentials.
	}
	switch {
	case errors.Is(err, ErrTooLarge):
		return c.errorf("%w (limit: %d bytes); narrow the query", ErrTooLarge, c.options.MaxResponseBytes)
	case errors.Is(ctx.Err(), context.Canceled):
		return c.errorf("%w", ctx.Err())
	case ctx.Err() != nil:
		return c.errorf("%w; check the server's load, or raise the timeout of %s", ctx.Err(), c.options.Timeout)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return c.errorf("the response was cut off; check whether the server restarted")
	}
	return c.errorf("request failed: %s; check that the server is running and that network policies and TLS settings "+
		"allow the connection", c.quote(err.Error()))
}

// statusError describes a response that is not a successful query. It returns nil for any other.
func (c *Client) statusError(response *http.Response, body []byte, e envelope) error {
	var detail string
	switch code := response.StatusCode; {
	case code/100 == 3:
		var target string
		if u, err := response.Location(); err == nil {
			target = publicAddress(u)
		}
		detail = fmt.Sprintf("redirect to %q not followed; check the URL and the credentials", c.quote(target))
	case code == http.StatusUnauthorized, code == http.StatusForbidden:
		detail = "access denied; check the credentials, their permissions and the tenant ID"
	case e.Status == "error":
		detail = c.quote(e.ErrorType + ": " + e.Error)
	case code != http.StatusOK:
		detail = c.quote(string(body))
	default:
		return nil
	}
	return c.errorf("%w", &StatusError{response.StatusCode, detail})
}

// quote makes text from the server fit for an error. Some proxies echo request headers, so it removes credentials.
func (c *Client) quote(text string) string {
	token, _ := readSecret(c.options.TokenFile) // A file that cannot be read was not sent either.
	password, _ := readSecret(c.options.PasswordFile)
	password += c.urlPassword // At most one of them is set.
	secrets := []string{token, password}
	if c.options.Username != "" {
		secrets = []string{base64.StdEncoding.EncodeToString([]byte(c.options.Username + ":" + password)), password}
	}
	_, header, _ := strings.Cut(c.options.Header, ":")
	for _, secret := range append(secrets, strings.TrimSpace(header), c.urlQuery) {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "<redacted>")
		}
	}
	return Quote(text)
}

// publicAddress returns a URL without its user information and query, which may contain credentials.
func publicAddress(u *url.URL) string { return u.Scheme + "://" + u.Host + u.EscapedPath() }

// maxQuoteLength keeps quoted text short enough for a status condition.
const maxQuoteLength = 300

// Quote reduces text from a server, which may be a whole HTML page, to one short line of printable characters.
func Quote(text string) string {
	line := strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, strings.Join(strings.Fields(text), " "))
	if runes := []rune(line); len(runes) > maxQuoteLength {
		return string(runes[:maxQuoteLength]) + "..."
	}
	return line
}
