package apiserver

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

const (
	// eventRate, in bytes per second, converts the size of a watch's events into the time that the ranking charges.
	eventRate = 50 << 20
	// recordEvery is how often an open watch adds its events to the ranking.
	recordEvery = 5 * time.Second
	// A watch without sendInitialEvents does not mark the end of its initial events. They count as over after a pause,
	// which is longer while etcd may be scanned.
	cachePause, scanPause = 250 * time.Millisecond, time.Second
	// longestInitialEvents bounds the duration of the initial events. It is the API server's timeout for a list.
	longestInitialEvents = time.Minute
	// longestUnmarkedEvents is that bound without sendInitialEvents, for a watch that is too busy to pause.
	longestUnmarkedEvents = 15 * time.Second
)

// initialEventsEnd is in the bookmark that ends a streaming list, in every encoding.
var initialEventsEnd = []byte(metav1.InitialEventsAnnotationKey)

type watch struct {
	requestInfo
	opened time.Time
}

// serveWatch applies the Limit rules for watches. Initial events are a list too, and are limited and ranked as one.
func (x *exchange) serveWatch(target collection) {
	w := &watch{requestInfo: x.newRequestInfo(target, rules.Watch)}
	defer w.flushUsage()
	release, rejection := x.gateway.limiters.acquire(&w.requestInfo)
	if rejection != nil {
		x.reject(&w.requestInfo, rejection)
		return
	}
	defer release()
	if target.sendsInitialEvents() && !isUpgrade(x.request) {
		if !x.admitList(&list{requestInfo: x.newRequestInfo(target, rules.List), isInitialEvents: true}) {
			return
		}
		defer x.list.end()
	}
	x.watch, w.opened = w, time.Now()
	x.forward()
}

// observeWatch counts a watch that the API server has responded to, and follows its events.
func (x *exchange) observeWatch(response *http.Response) {
	w := x.watch
	w.recordResponse(response.StatusCode, w.opened)
	w.flushUsage()
	if x.list != nil {
		x.list.meter(response)
	}
	if response.StatusCode != http.StatusOK {
		return
	}
	body := &watchBody{ReadCloser: response.Body, watch: w, recorded: time.Now()}
	body.unregister = context.AfterFunc(x.gateway.stopping, func() { body.ReadCloser.Close() })
	if x.list != nil {
		body.initial = newInitialEvents(x.list)
	}
	response.Body = body
}

// watchBody ends a watch without an error when the gateway stops or the API server goes away. Informers then resume
// the watch, whereas a reset stream would make all of them list again.
type watchBody struct {
	io.ReadCloser
	unregister func() bool
	watch      *watch
	initial    *initialEvents // nil once the initial events have ended
	recorded   time.Time
}

func (b *watchBody) Read(p []byte) (int, error) {
	if b.initial != nil {
		b.initial.startIdleTimer()
	}
	n, err := b.ReadCloser.Read(p)
	if b.initial == nil || !b.initial.consume(p[:n], errors.Is(err, io.EOF)) {
		b.initial = nil
		b.count(n)
	}
	if err != nil {
		err = io.EOF
	}
	return n, err
}

func (b *watchBody) count(n int) {
	b.watch.usage.Bytes += int64(n)
	b.watch.usage.Seconds += float64(n) / eventRate
	if time.Since(b.recorded) > recordEvery {
		b.recorded = time.Now()
		b.watch.flushUsage()
	}
}

func (b *watchBody) Close() error {
	b.unregister()
	if b.initial != nil {
		b.initial.end(false)
	}
	return b.ReadCloser.Close()
}

// initialEvents finds the end of the list at the start of a watch.
type initialEvents struct {
	list     *list
	deadline time.Time
	pause    time.Duration
	timer    *time.Timer

	mu    sync.Mutex
	ended bool
	tail  []byte // may hold the start of initialEventsEnd
}

func newInitialEvents(l *list) *initialEvents {
	e := &initialEvents{list: l, deadline: time.Now().Add(longestInitialEvents), pause: longestInitialEvents}
	if !l.marksInitialEvents() {
		e.deadline, e.pause = time.Now().Add(longestUnmarkedEvents), scanPause
		if l.servedFromCache() {
			e.pause = cachePause
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.timer = time.AfterFunc(e.pause, func() { e.end(true) })
	return e
}

// startIdleTimer is called before each read, so that only the time spent waiting for the API server counts as a pause.
func (e *initialEvents) startIdleTimer() { e.timer.Reset(min(e.pause, time.Until(e.deadline))) }

// consume counts data towards the initial events. It returns false if they had already ended.
func (e *initialEvents) consume(data []byte, last bool) bool {
	e.timer.Reset(time.Until(e.deadline))
	e.mu.Lock()
	if e.ended {
		e.mu.Unlock()
		e.timer.Stop()
		return false
	}
	if e.list.body.bytes == 0 { // A watch sends its headers before etcd is scanned, so time the first data.
		e.list.responded = time.Now()
	}
	e.list.body.bytes += int64(len(data))
	window := append(e.tail, data...)
	found := bytes.Contains(window, initialEventsEnd)
	e.tail = append(window[:0], window[max(0, len(window)-len(initialEventsEnd)):]...)
	e.mu.Unlock()
	if found || last {
		e.end(true)
	}
	return true
}

func (e *initialEvents) end(complete bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ended {
		return
	}
	e.timer.Stop()
	if e.list.body.bytes == 0 {
		e.list.responded = time.Now()
	}
	e.ended, e.list.body.complete = true, complete
	e.list.end()
}
