package listcost

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func quoted(text string) string {
	data, _ := json.Marshal(text)
	return string(data)
}

func gzipped(text string) string {
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	fmt.Fprint(w, text)
	w.Close()
	return zipped.String()
}

// exports wrap a line twice, as log exports do.
func exports(line string) map[string]string {
	q, csv := quoted(line), `"`+strings.ReplaceAll(line, `"`, `""`)+`"`
	subscription := `{"messageType":"DATA_MESSAGE","logEvents":[{"id":"1","message":` + q + `}]}`
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(line + "\r\n" + line + "\r\n")
	twice := func(text string) string { return text + text }
	return map[string]string{
		"filter-log-events": "{\n  \"events\": [\n    {\n      \"message\": " + q + "\n    },\n    {\n      \"message\": " + q + "\n    }\n  ]\n}\n",
		"text output":       twice("EVENTS\t1\t2\tstream\t" + line + "\t3\n"),
		"Firehose":          gzipped(twice(gzipped(subscription))),
		"Kinesis":           twice(`{"data":"` + base64.StdEncoding.EncodeToString([]byte(gzipped(subscription))) + `"}`),
		"Insights CSV":      "@timestamp,@message\n" + twice("2026-01-01,"+csv+"\r\n"),
		"array of strings":  "[" + q + "," + q + "]",
		"Docker":            twice(`{"log":` + quoted(line+"\n") + `,"stream":"stdout"}` + "\n"),
		"nested twice":      twice(`{"MESSAGE":` + quoted(`{"msg":`+q+`}`) + "}\n"),
		"logcli":            twice(`2026-01-01T00:00:00Z {job="audit"} ` + line + "\n"),
		"UTF-16":            utf16,
	}
}

func expectRequestTwice(t *testing.T, inputs map[string]string, read func(io.Reader, Seen) (Log, error)) {
	t.Helper()
	for name, text := range inputs {
		if log, err := read(strings.NewReader(text), Seen{}); err != nil || log.Skipped > 0 || len(log.Clients) != 1 ||
			log.Clients[0].Requests != 1 || log.Repeated != 1 {
			t.Errorf("%s: got %+v, %v", name, log, err)
		}
	}
}

func TestExportedAuditLogs(t *testing.T) {
	event := strings.TrimSpace(auditLine("ResponseComplete", "list", "{a\"}", 200))
	inputs := exports(event)
	var pretty bytes.Buffer
	if err := json.Indent(&pretty, []byte(event), "", "  "); err != nil {
		t.Fatal(err)
	}
	// The body holds another event, which is not the log's.
	large := strings.Replace(event, `"user"`, `"requestObject":{"a":`+quoted(event+strings.Repeat("x", 40_000))+`},"user"`, 1)
	docker := func(piece string) string { return `{"log":` + quoted(piece) + `,"stream":"stdout"}` + "\n" }
	inputs["pretty"] = strings.Repeat(pretty.String()+"\n", 2)
	inputs["EventList"] = `{"kind":"EventList","padding":[` + strings.Repeat(`"x",`, 1<<19) + `1],"items":[` + large + "," + event + "]}"
	inputs["split by CRI"] = "t stdout P " + large[:16384] + "\nt stdout F " + large[16384:] + "\nt stdout F " + event + "\n"
	inputs["split by Docker"] = docker(large[:16384]) + docker(large[16384:32768]) + docker(large[32768:]+"\n") + docker(event+"\n")
	expectRequestTwice(t, inputs, ReadAuditLog)
}

func TestExportedTraces(t *testing.T) {
	line, _, _ := strings.Cut(traces, "\n")
	expectRequestTwice(t, exports(line), ReadTraces)
}

func TestNothingIsDroppedSilently(t *testing.T) {
	event := auditLine("ResponseComplete", "list", "a", 200)
	var many strings.Builder
	for i := range 5000 {
		many.WriteString(auditLine("ResponseComplete", "list", fmt.Sprint(i%7), 200))
	}
	whole := gzipped(many.String())
	streaming := strings.Replace(auditLine("ResponseStarted", "watch", "a", 200), "continue=x", "watch=1&sendInitialEvents=true", 1)
	for name, test := range map[string]struct {
		text     string
		reported func(Log) bool
	}{
		"truncated gzip":  {whole[:len(whole)/2], func(l Log) bool { return l.Truncated != nil }},
		"cut in a string": {event[:40] + "\n" + event, func(l Log) bool { return l.Skipped == 1 }},
		"cut elsewhere":   {event[:15] + "\n" + event, func(l Log) bool { return l.Skipped == 1 }},
		"lost start":      {event[30:] + event[31:] + `{"log":` + quoted(event[30:]) + "}\n" + event, func(l Log) bool { return l.Skipped == 3 }},
		"negative time":   {event + strings.Replace(event, "2026-01-01T00:00:01", "2020-01-01T00:00:01", 1), func(l Log) bool { return l.Skipped == 1 }},
		"stray quote":     {`5" ` + event + event, func(l Log) bool { return l.Skipped == 1 }},
		"streaming list":  {streaming, func(l Log) bool { return l.StreamingLists == 1 }},
		"unfinished":      {event + auditLine("RequestReceived", "list", "a", 0), func(l Log) bool { return l.Unfinished == 1 }},
		"ended watch":     {event + auditLine("ResponseComplete", "watch", "a", 200), func(l Log) bool { return l.UntimedWatches == 1 }},
	} {
		if log, err := ReadAuditLog(strings.NewReader(test.text), Seen{}); err != nil || len(log.Clients) == 0 || !test.reported(log) {
			t.Errorf("%s: got %+v, %v", name, log, err)
		}
	}
	if _, err := ReadAuditLog(strings.NewReader(`[{"protoPayload":{"methodName":"io.k8s.core.v1.pods.list"}}]`), Seen{}); !strings.Contains(fmt.Sprint(err), "Google Cloud") {
		t.Errorf("a log of GKE: %v", err)
	}
}

func TestOverlappingLogsCountOnce(t *testing.T) {
	at := func(second string) string { // All have one audit ID, as a client may choose.
		return strings.ReplaceAll(auditLine("ResponseComplete", "list", "a", 200), "T00:00:", "T00:"+second+":")
	}
	seen := Seen{}
	first, _ := ReadAuditLog(strings.NewReader(at("01")+at("02")), seen)
	second, _ := ReadAuditLog(strings.NewReader(`{"log":`+quoted(at("02"))+"}\n"+at("03")), seen)
	if all := Rank(first.Clients, second.Clients); len(all) != 1 || all[0].Requests != 3 || second.Repeated != 1 {
		t.Errorf("got %+v and %+v", first, second)
	}
}

func TestManyKubeletsAreOneCulprit(t *testing.T) {
	for _, nodes := range []int{20, 5000} {
		table := NewTable(bucketCapacity)
		for i := range nodes {
			table.Add(Usage{Key: NewKey(fmt.Sprint("system:node:", i), fmt.Sprint("kubelet/v", i%3), "pods"), Requests: 1, Seconds: 80 / float64(nodes)})
			table.Add(Usage{Key: NewKey("system:node:loud", "kubelet/v1", "pods"), Requests: 1, Seconds: 15 / float64(nodes)})
			table.Add(Usage{Key: NewKey(fmt.Sprint("person", i%3), "kubectl/v1", "pods"), Requests: 1, Seconds: 5 / float64(nodes)})
		}
		ranked := Fold(table.Usage(), MinUsersToMerge)
		if len(ranked) != 5 || ranked[0].Key != NewKey("system:node:*", "kubelet/", "pods") || ranked[0].Requests != int64(nodes) ||
			ranked[1].User != "system:node:loud" {
			t.Errorf("%d nodes: got %.400s", nodes, fmt.Sprint(ranked))
		}
	}
}
