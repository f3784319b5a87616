package snapshot

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"
)

var monday = time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)

func small() (Header, []Policy, []Scaler) {
	series := func(n int) []int32 { return make([]int32, n) }
	advised := AdviceSeries{Target: series(2), Upper: series(2), Peak: series(2)}
	return Header{From: monday, To: monday.Add(time.Hour), StepSeconds: 300, AdviceSeconds: 1800, Usage: "prometheus"},
		[]Policy{{Namespace: "a", Name: "one"}, {Namespace: "a", Name: "two"}},
		[]Scaler{
			{Namespace: "a", Name: "x", Tenant: "x", Components: []Component{{Name: "etcd", Replicas: 3, CPU: series(12), Memory: series(12), Advice: Advice{Algorithm: "auto", CPU: advised, Memory: advised}}}},
			{Namespace: "a", Name: "y", Components: []Component{{Name: "web", Unknown: "nothing was measured of it in that time"}}},
		}
}

func write3(t *testing.T, h Header, policies []Policy, scalers []Scaler) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := NewWriter(&file, h)
	for i := range policies {
		err = errors.Join(err, w.Policy(&policies[i]))
	}
	for i := range scalers {
		err = errors.Join(err, w.Scaler(&scalers[i]))
	}
	if err = errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// readAll of a file, until its end or what is wrong with it.
func readAll(file []byte) (r *Reader, all []Scaler, err error) {
	if r, err = NewReader(bytes.NewReader(file)); err != nil {
		return nil, nil, err
	}
	for {
		s, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return r, all, nil
		case err != nil:
			return r, all, err
		}
		all = append(all, *s)
	}
}

func TestWhatIsWrittenIsRead(t *testing.T) {
	h, policies, scalers := small()
	file := write3(t, h, policies, scalers)
	r, got, err := readAll(file)
	if err != nil {
		t.Fatal(err)
	}
	h.Kind, h.Version = kind, Version
	if !reflect.DeepEqual(r.Header, h) || !reflect.DeepEqual(r.Policies, policies) || !reflect.DeepEqual(got, scalers) {
		t.Errorf("got\n%+v\n%+v\n%+v", r.Header, r.Policies, got)
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("after the end: %v", err)
	}
	if !bytes.Equal(file, write3(t, h, policies, scalers)) {
		t.Error("the same, written again, has other bytes")
	}
}

// A file that was cut off anywhere is never taken for a whole one.
func TestCutOffFileIsRefused(t *testing.T) {
	h, policies, scalers := small()
	file := write3(t, h, policies, scalers)
	for n := range file {
		_, _, err := readAll(file[:n])
		if err == nil {
			t.Fatalf("%d of %d bytes are taken for the whole", n, len(file))
		}
		if n > 200 && !strings.Contains(err.Error(), "truncated") {
			t.Fatalf("%d of %d bytes: %v", n, len(file), err)
		}
	}
}

func zipped(t *testing.T, text string) []byte {
	t.Helper()
	var file bytes.Buffer
	z := gzip.NewWriter(&file)
	_, err := io.WriteString(z, text)
	if err = errors.Join(err, z.Close()); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestBadFiles(t *testing.T) {
	h, policies, scalers := small()
	h.Kind, h.Version = kind, Version
	head := func(change func(*Header)) string {
		other := h
		change(&other)
		text, err := json.Marshal(other)
		if err != nil {
			t.Fatal(err)
		}
		return string(text) + "\n"
	}
	same := head(func(*Header) {})
	scalers[0].Components[0].CPU = scalers[0].Components[0].CPU[1:]
	for name, tc := range map[string]struct {
		file []byte
		want string
	}{
		"empty":               {nil, "not a snapshot; use a file written by metapilot snapshot"},
		"of something else":   {[]byte("kind: ConfigMap\n"), "not a snapshot"},
		"zipped, not ours":    {zipped(t, "hello\n"), "not a snapshot"},
		"zipped JSON":         {zipped(t, `{"kind":"List","version":1}`+"\n"), "not a snapshot"},
		"of a later version":  {zipped(t, head(func(h *Header) { h.Version = 2 })), "snapshot format version 2 is not supported, only version 1; take a new snapshot"},
		"without steps":       {zipped(t, head(func(h *Header) { h.StepSeconds = 0 })), "invalid time range"},
		"of a century":        {zipped(t, head(func(h *Header) { h.To = h.To.AddDate(100, 0, 0) })), "invalid time range"},
		"without an end":      {zipped(t, same), "truncated"},
		"with another end":    {zipped(t, same+`{"end":{"policies":0,"scalers":3}}`+"\n"), "expected 3 ClusterScalers and 0 ScalingPolicies, found 0 and 0"},
		"with a strange line": {zipped(t, same+`{"end":{"policies":0`+"\n"), "corrupt snapshot"},
		"with a short series": {write3(t, h, policies, scalers), "a/x: cpu of etcd has 11 values, expected 12"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, _, err := readAll(tc.file); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %s", err, tc.want)
			}
		})
	}
}
