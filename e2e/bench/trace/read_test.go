package trace

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

func readText(t *testing.T, text string) ([]Series, error) {
	t.Helper()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "a.csv"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return Read(folder)
}

func TestReadAcceptsCommonSpellings(t *testing.T) {
	start := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	want := []Series{{Name: "a", Points: []Point{{start, PeakCPU / 4}, {start.Add(5 * time.Minute), PeakCPU}}}}
	for name, text := range map[string]string{
		"unix seconds":      "ts,value\n1772409600,0.5\n1772409900,2\n",
		"date and time":     "timestamp,value\n2026-03-02 00:00:00,0.5\n2026-03-02 00:05:00,2\n",
		"RFC 3339":          "timestamp,value\n2026-03-02T01:00:00+01:00,0.5\n2026-03-02T00:05:00Z,2\n",
		"no time zone":      "timestamp,value\n2026-03-02T00:00:00,0.5\n2026-03-02T00:05:00,2\n",
		"CR":                "ts,value\r1772409600,0.5\r1772409900,2\r",
		"no header":         "1772409600,0.5\n1772409900,2",
		"BOM and CRLF":      "\uFEFF1772409600,0.5\r\n1772409900,2\r\n",
		"quotes and blanks": "\"ts\",\"value\"\n\n\"1772409600\", \"0.5\"\n,\n1772409900 ,2 \n",
		"a repeated time":   "ts,value\n1772409600,0.5\n1772409900,2\n1772409600,7\n1772409900,7\n",
	} {
		if got, err := readText(t, text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v and error %v, want %v", name, got, err, want)
		}
	}
}

func TestReadNamesTheFileAndTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"":                               "at least two samples",
		"ts,value\n300,0\n600,0\n":       "one above zero",
		"ts;value\n300;1\n":              "line 2: want two comma-separated columns",
		"ts,value\n300,1,5\n":            "line 2: want two comma-separated columns",
		"ts,value\n300,1\n600,\n":        `line 3: value ""`,
		"ts,value\n300,NaN\n":            `line 2: value "NaN"`,
		"ts,value\n300,-1\n":             `line 2: value "-1"`,
		"ts,value\n1772409600000,1\n":    `line 2: time "1772409600000"`,
		"02/03/2026 00:00,1\n":           `line 1: time "02/03/2026 00:00"`,
		"ts,value\n9000,1\n300,1\n":      "line 3: time \"300\" is 2h25m0s before an earlier row",
		"\xff\xfet\x00s\x00,\x00v\x00\n": "UTF-16",
	} {
		_, err := readText(t, text)
		if err == nil || !strings.Contains(err.Error(), "a.csv: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want one with the file name and %q", text, err, want)
		}
	}
}

func TestReadDistinguishesAMissingFolderFromAnEmptyOne(t *testing.T) {
	folder := t.TempDir()
	if _, err := Read(filepath.Join(folder, "absent")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing folder: got error %v, want fs.ErrNotExist", err)
	}
	if _, err := Read(folder); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("empty folder: got error %v, want another one than fs.ErrNotExist", err)
	}
}
