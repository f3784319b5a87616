package listcost

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"time"
)

const (
	// maxLineBytes allows for audit events that include request and response bodies.
	maxLineBytes = 16 << 20
	logCapacity  = 4096
)

// Log is the ranking made from a log.
type Log struct {
	Clients []Usage
	// Skipped is the number of lines that are too long, or that look like an entry and cannot be parsed.
	Skipped int
}

// ReadAuditLog ranks the lists in an audit log with one JSON event per line. The log may be gzipped.
func ReadAuditLog(r io.Reader) (Log, error) {
	return readLog(r, parseAuditEvent, "no audit events found; expected one JSON event of audit.k8s.io per line, "+
		"as kube-apiserver writes with --audit-log-format=json")
}

// ReadTraces ranks the lists among the traces of slow requests in kube-apiserver's log, which may be gzipped. Traces
// name no user.
func ReadTraces(r io.Reader) (Log, error) {
	return readLog(r, parseTrace, `no traces found; expected lines such as Trace[1]: "List" ..., `+
		"which kube-apiserver logs with -v=2 for requests slower than 500ms")
}

// lineKind is what a parser has made of a line.
type lineKind int

const (
	unrelated lineKind = iota
	malformed
	otherRequest
	listRequest
)

func readLog(r io.Reader, parse func([]byte) (Usage, lineKind), noEntries string) (Log, error) {
	lines, err := decompress(r)
	if err != nil {
		return Log{}, err
	}
	table, counts := NewTable(logCapacity), map[lineKind]int{}
	for err == nil {
		var line []byte
		if line, err = readLine(lines); len(line) > maxLineBytes {
			counts[malformed]++
			continue
		}
		usage, kind := parse(bytes.TrimSpace(bytes.TrimPrefix(line, []byte("\ufeff"))))
		if counts[kind]++; kind == listRequest {
			table.Add(usage)
		}
	}
	switch {
	case !errors.Is(err, io.EOF):
		return Log{}, err
	case counts[listRequest]+counts[otherRequest] == 0:
		return Log{}, fmt.Errorf("%s (malformed lines: %d)", noEntries, counts[malformed])
	}
	return Log{Clients: Rank(table.Usage()), Skipped: counts[malformed]}, nil
}

func decompress(r io.Reader) (*bufio.Reader, error) {
	buffered := bufio.NewReader(r)
	if magic, _ := buffered.Peek(2); !bytes.Equal(magic, []byte{0x1f, 0x8b}) { // the next read repeats an error
		return buffered, nil
	}
	unzipped, err := gzip.NewReader(buffered)
	if err != nil {
		return nil, fmt.Errorf("invalid gzip data: %w", err)
	}
	return bufio.NewReader(unzipped), nil
}

// readLine consumes a whole line, and stops storing it once it is longer than maxLineBytes.
func readLine(r *bufio.Reader) (line []byte, err error) {
	for {
		part, err := r.ReadSlice('\n')
		if len(line) <= maxLineBytes {
			line = append(line, part...)
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

type auditEvent struct {
	Stage, Verb, RequestURI, UserAgent       string
	User                                     struct{ Username string }
	ObjectRef                                struct{ Resource string }
	ResponseStatus                           struct{ Code int }
	RequestReceivedTimestamp, StageTimestamp time.Time
}

func parseAuditEvent(line []byte) (Usage, lineKind) {
	start := bytes.IndexByte(line, '{') // container logs have a prefix
	if start < 0 || !bytes.Contains(line, []byte(`"auditID"`)) {
		return Usage{}, unrelated
	}
	var e auditEvent
	if err := json.Unmarshal(line[start:], &e); err != nil || e.Stage == "" {
		return Usage{}, malformed
	}
	if e.Verb != "list" || e.Stage != "ResponseComplete" && e.Stage != "Panic" {
		return Usage{}, otherRequest
	}
	if e.RequestReceivedTimestamp.IsZero() || e.StageTimestamp.IsZero() {
		return Usage{}, malformed
	}
	return e.usage(), listRequest
}

func (e *auditEvent) usage() Usage {
	u := Usage{Key: NewKey(cmp.Or(e.User.Username, Unknown), e.UserAgent, e.ObjectRef.Resource)}
	if e.ResponseStatus.Code == http.StatusTooManyRequests {
		u.Rejected = 1
		return u
	}
	u.Requests, u.Seconds = 1, max(0, e.StageTimestamp.Sub(e.RequestReceivedTimestamp).Seconds())
	if uri, err := url.ParseRequestURI(e.RequestURI); err == nil && uri.Query().Get("continue") != "" {
		u.Pages = 1
	}
	return u
}

// A trace's fields are joined by commas without quoting, and user agents contain commas. So a value ends at the next
// known field, or at the start time. Nested traces are indented and do not match.
var (
	traceHeader    = regexp.MustCompile(`Trace\[\d+\]: "([^"]*)" (.*)\([^()]*\) \(total time: ([\d.]+)ms\)`)
	traceUserAgent = regexp.MustCompile(`(?:^|,)user-agent: ?(.*?)(?:,(?:verb|client|audit-id|accept|protocol):| ?$)`)
	traceResource  = regexp.MustCompile(`(?:^|,)resource:([^, ]+)`)
	traceURL       = regexp.MustCompile(`(?:^|,)url:[^, ]*/([^,/ ]+)`)
)

func parseTrace(line []byte) (Usage, lineKind) {
	if !bytes.Contains(line, []byte("Trace[")) {
		return Usage{}, unrelated
	}
	var structured struct{ Msg, Log string } // --logging-format=json, or Docker's log files
	if start := bytes.IndexByte(line, '{'); start >= 0 && json.Unmarshal(line[start:], &structured) == nil {
		line = []byte(cmp.Or(structured.Msg, structured.Log))
	}
	header := traceHeader.FindSubmatch(line)
	switch {
	case header == nil:
		return Usage{}, unrelated
	case string(header[1]) != "List":
		return Usage{}, otherRequest
	}
	milliseconds, err := strconv.ParseFloat(string(header[3]), 32)
	if err != nil {
		return Usage{}, malformed
	}
	resource := cmp.Or(firstGroup(traceResource, header[2]), firstGroup(traceURL, header[2]))
	key := NewKey(Unknown, firstGroup(traceUserAgent, header[2]), resource)
	return Usage{Key: key, Requests: 1, Seconds: milliseconds / 1000}, listRequest
}

func firstGroup(pattern *regexp.Regexp, text []byte) string {
	if match := pattern.FindSubmatch(text); match != nil {
		return string(match[1])
	}
	return ""
}
