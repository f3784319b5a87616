package listcost

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

func TestWindowIsBoundedAndKeepsTheCulprit(t *testing.T) {
	start := time.Unix(0, 0)
	w := NewWindow(start)
	const requests = 20_000
	for i := range requests {
		now := start.Add(time.Duration(i) * 2 * time.Millisecond)
		w.Add(now, Usage{Key: NewKey("noise", fmt.Sprint(i, strings.Repeat("x", 500)), "pods"), Requests: 1, Seconds: 0.1})
		w.Add(now, Usage{Key: NewKey("culprit", "a", "pods"), Requests: 1, Seconds: 0.01})
	}
	ranked, covered := w.Ranking(start.Add(45 * time.Second))
	if len(ranked) > bucketCount*bucketCapacity+1 || ranked[1].User != "culprit" || covered != 45*time.Second {
		t.Errorf("%d clients over %v, led by %v", len(ranked), covered, ranked[:2])
	}
	if total := TotalSeconds(ranked); math.Abs(total-requests*0.11) > 0.01 || len(ranked[2].UserAgent) > maxUserAgent {
		t.Errorf("the total is %v, and the third is %v", total, ranked[2])
	}
	if ranked, covered = w.Ranking(start.Add(95 * time.Second)); len(ranked) != 0 || covered != 55*time.Second {
		t.Errorf("%d clients remain over %v", len(ranked), covered)
	}
}

func auditLine(stage, verb, agent string, code int) string {
	return fmt.Sprintf(`{"auditID":"1","stage":%q,"verb":%q,"requestURI":"/api/v1/pods?continue=x","userAgent":%q,`+
		`"user":{"username":"bob"},"objectRef":{"resource":"pods"},"responseStatus":{"code":%d},`+
		`"requestReceivedTimestamp":"2026-01-01T00:00:00.000000Z","stageTimestamp":"2026-01-01T00:00:01.500000Z"}`+"\r\n",
		stage, verb, agent, code)
}

func TestAuditLog(t *testing.T) {
	var zipped bytes.Buffer
	zipper := gzip.NewWriter(&zipped)
	fmt.Fprint(zipper, "\ufeff", auditLine("ResponseComplete", "list", "a\u202e", 200),
		auditLine("RequestReceived", "list", "b", 0), auditLine("ResponseComplete", "watch", "b", 200),
		"2026-01-01T00:00:00Z stdout F ", auditLine("ResponseComplete", "list", "b", 429), `{"auditID":"cut`)
	zipper.Close()
	log, err := ReadAuditLog(&zipped, Seen{})
	want := Log{Skipped: 1, UntimedWatches: 1, Clients: []Usage{
		{Key: NewKey("bob", "a?", "pods"), Requests: 1, Pages: 1, Seconds: 1.5}, {Key: NewKey("bob", "b", "pods"), Rejected: 1},
	}}
	if err != nil || fmt.Sprint(log) != fmt.Sprint(want) {
		t.Errorf("got %v, %v; want %v", log, err, want)
	}
	if _, err := ReadAuditLog(strings.NewReader(traces), Seen{}); err == nil {
		t.Error("traces were accepted as an audit log")
	}
}

const traces = `I0101 00:00:01.0 1 trace.go:236] Trace[1]: "List" accept:application/json, */*,audit-id:1,client:10.0.0.1,` +
	`resource:pods,subresource:,scope:cluster,url:/api/v1/pods,user-agent:Mozilla/5.0 (KHTML, like Gecko),verb:LIST ` +
	`(01-Jan-2026 00:00:00.000) (total time: 2000ms):
Trace[1]: ["List(recursive=true) etcd3" audit-id:1,key:/pods 1900ms (00:00:00.000)]
Trace[1]: [2.0s] [2.0s] END
I0101 00:00:01.0 1 trace.go:236] Trace[2]: "Update" resource:pods,user-agent:a,verb:PUT (01-Jan-2026 00:00:00.000) (total time: 900ms):
{"msg":"Trace[3]: \"List\" url:/api/v1/nodes,user-agent:old/1 (linux) (01-Jan-2026 00:00:00.000) (total time: 500ms):\nTrace[3]: END"}
`

func TestTraces(t *testing.T) {
	log, err := ReadTraces(strings.NewReader(traces), Seen{})
	want := []Usage{
		{Key: NewKey(Unknown, "Mozilla/5.0 (KHTML, like Gecko)", "pods"), Requests: 1, Seconds: 2},
		{Key: NewKey(Unknown, "a", "pods").WithVerb("update"), Requests: 1, Seconds: 0.9},
		{Key: NewKey(Unknown, "old/1 (linux)", "nodes"), Requests: 1, Seconds: 0.5},
	}
	if err != nil || fmt.Sprint(log.Clients) != fmt.Sprint(want) {
		t.Errorf("got %v, %v; want %v", log, err, want)
	}
}

func TestTracesWithOtherLineEnds(t *testing.T) {
	want, _ := ReadTraces(strings.NewReader(traces), Seen{})
	for _, end := range []string{"\r", "\r\n"} {
		got, err := ReadTraces(iotest.OneByteReader(strings.NewReader(strings.ReplaceAll(traces, "\n", end))), Seen{})
		if err != nil || fmt.Sprint(got.Clients) != fmt.Sprint(want.Clients) {
			t.Errorf("with %q: got %v, %v; want %v", end, got.Clients, err, want.Clients)
		}
	}
}
