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
	mostRead    = 64 << 10  // bytes of an answer, which says nothing that is looked at
	longestWait = time.Hour // that a receiver may ask for
	retiredFor  = time.Hour // a receiver that is gone is not asked
)

// answer of a receiver to one event.
type answer struct {
	result string
	pause  time.Duration // nothing is sent meanwhile
	says   string
}

// post sends a letter once.
func (s *Sender) post(ctx context.Context, l *letter) answer {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.options.URL, bytes.NewReader(l.body))
	if err != nil {
		return answer{result: refused, says: "invalid receiver URL"}
	}
	request.Header.Set("Content-Type", "application/cloudevents+json; charset=utf-8")
	response, err := s.http.Do(request)
	if err != nil {
		return answer{result: retried, says: withoutURL(err)}
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, mostRead) // so that the connection can be used again; what it says is known
	return s.read(response)
}

// withoutURL is the error without the receiver's address, which may have a secret.
func withoutURL(err error) string {
	var about *url.Error
	if errors.As(err, &about) {
		err = about.Err
	}
	return err.Error()
}

// read what a status says about the event (docs/reference/cloudevents.md).
func (s *Sender) read(r *http.Response) answer {
	a := answer{says: r.Status}
	switch r.StatusCode {
	case http.StatusConflict: // it has the event already, as after a start
		a.result = delivered
	case http.StatusGone:
		a.result, a.pause = refused, retiredFor
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		a.result = refused // this very event, and always
	default: // also a token that has run out, or a route that is missing: people mend these, and events wait for them
		a.result, a.pause = retried, s.retryAfter(r.Header.Get("Retry-After"))
		if r.StatusCode/100 == 2 {
			a.result, a.pause = delivered, 0
		}
	}
	return a
}

// retryAfter is what a receiver asks for, in seconds or as a time; zero if it does not.
func (s *Sender) retryAfter(says string) time.Duration {
	wait := time.Duration(0)
	if seconds, err := strconv.ParseUint(says, 10, 31); err == nil {
		wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(says); err == nil {
		wait = at.Sub(s.clock.Now())
	}
	return min(max(wait, 0), longestWait)
}
