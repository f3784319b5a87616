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

// traceLog ranks traces.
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
	if !slices.Contains(tracedVerbs, string(header[1])) {
		return
	}
	milliseconds, err := strconv.ParseFloat(string(header[3]), 32)
	if err != nil {
		t.skipped++
		return
	}
	resource := cmp.Or(firstGroup(traceResource, header[2]), firstGroup(traceURL, header[2]))
	key := NewKey(Unknown, firstGroup(traceUserAgent, header[2]), resource).WithVerb(strings.ToLower(string(header[1])))
	t.add(maphash.Bytes(entrySeed, header[0]), Usage{Key: key, Requests: 1, Seconds: milliseconds / 1000})
}

func firstGroup(pattern *regexp.Regexp, text []byte) string {
	if match := pattern.FindSubmatch(text); match != nil {
		return string(match[1])
	}
	return ""
}
