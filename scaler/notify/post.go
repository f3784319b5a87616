package notify

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

const (
	maxResponseBytes = 64 << 10 // how much of a response is read and discarded
	maxRetryAfter    = time.Hour
	gonePause        = time.Hour // how long delivery pauses after 410 Gone
)

// attempt is the result of one POST.
type attempt struct {
	result  string
	pause   time.Duration // how long the receiver wants all deliveries to pause
	message string
}

// post makes one delivery attempt.
func (s *Sender) post(ctx context.Context, d *delivery) attempt {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.options.URL, bytes.NewReader(d.body))
	if err != nil {
		return attempt{result: refused, message: "invalid receiver URL"}
	}
	request.Header.Set("Content-Type", "application/cloudevents+json; charset=utf-8")
	response, err := s.http.Do(request)
	if err != nil {
		return attempt{result: retried, message: withoutURL(err)}
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, maxResponseBytes) // Drain it, so that the connection is reused.
	return s.classify(response)
}

// withoutURL returns the error's message without the URL, which may contain a secret.
func withoutURL(err error) string {
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err
	}
	return err.Error()
}

// classify maps an HTTP status to a result, as docs/reference/cloudevents.md specifies.
func (s *Sender) classify(r *http.Response) attempt {
	a := attempt{message: r.Status}
	switch r.StatusCode {
	case http.StatusConflict: // A duplicate, as after a restart.
		a.result = delivered
	case http.StatusGone:
		a.result, a.pause = refused, gonePause
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		a.result = refused // A retry cannot succeed.
	default: // This includes 401 and 404, which an operator can fix.
		a.result, a.pause = retried, s.retryAfter(r.Header.Get("Retry-After"))
		if r.StatusCode/100 == 2 {
			a.result, a.pause = delivered, 0
		}
	}
	return a
}

// retryAfter parses a Retry-After header. It returns zero if that is missing or invalid.
func (s *Sender) retryAfter(header string) time.Duration {
	wait := time.Duration(0)
	if seconds, err := strconv.ParseUint(header, 10, 31); err == nil {
		wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(header); err == nil {
		wait = at.Sub(s.clock.Now())
	}
	return min(max(wait, 0), maxRetryAfter)
}
