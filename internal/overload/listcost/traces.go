package listcost

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// traceLog is the entrySink for the Trace lines that kube-apiserver logs for slow requests. It ignores audit events.
type traceLog struct{ tally }

// A trace's fields are joined by commas without quoting, and user agents contain commas. So a value ends at the next
// known field, or at the start time. Nested traces are indented and do not match, nor do those in a JSON string.
var (
	traceHeader    = regexp.MustCompile(`Trace\[\d+\]: "([^"]*)" (.*)\([^()]*\) \(total time: ([\d.]+)ms\)`)
	traceUserAgent = regexp.MustCompile(`(?:^|,)user-agent: ?(.*?)(?:,(?:verb|client|audit-id|accept|protocol):| ?$)`)
	traceResource  = regexp.MustCompile(`(?:^|,)resource:([^, ]+)`)
	traceURL       = regexp.MustCompile(`(?:^|,)url:[^, ]*/([^,/ ]+)`)

	tracedVerbs = []string{"List", "Create", "Update", "Patch", "Delete"}
)

func (*traceLog) event([]byte) {}

func (t *traceLog) text(line []byte) {
	if !bytes.Contains(line, traceMarker) {
		return
	}
	header := traceHeader.FindSubmatch(line)
	if header == nil {
		return
	}
	t.found++
	verb, fields, totalTime := string(header[1]), header[2], string(header[3])
	if !slices.Contains(tracedVerbs, verb) {
		return
	}
	milliseconds, err := strconv.ParseFloat(totalTime, 32)
	if err != nil {
		t.skipped++
		return
	}
	resource := cmp.Or(firstGroup(traceResource, fields), firstGroup(traceURL, fields))
	key := NewKey(Unknown, firstGroup(traceUserAgent, fields), resource).WithVerb(strings.ToLower(verb))
	t.add(maphash.Bytes(entrySeed, header[0]), Usage{Key: key, Requests: 1, Seconds: milliseconds / 1000})
}

func firstGroup(pattern *regexp.Regexp, text []byte) string {
	if match := pattern.FindSubmatch(text); match != nil {
		return string(match[1])
	}
	return ""
}
