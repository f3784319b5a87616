package trace

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// clockChange is how far timestamps in local time go back when daylight saving time ends.
const clockChange = time.Hour

// maxUnixSeconds is in the year 5138. A larger timestamp is in milliseconds or a finer unit.
const maxUnixSeconds = 1e11

// Read returns the series of all .csv files in a folder, ordered and named by file name. A file has an optional header
// and rows of `time,value`, where time is in Unix seconds or like 2026-03-02 14:30:00. If the folder does not exist,
// the error wraps fs.ErrNotExist.
func Read(folder string) ([]Series, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	var all []Series
	for _, entry := range entries {
		name, extension := entry.Name(), filepath.Ext(entry.Name())
		if !strings.EqualFold(extension, ".csv") || strings.HasPrefix(name, ".") {
			continue
		}
		file := filepath.Join(folder, name)
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		points, err := parse(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		s := Series{Name: strings.TrimSuffix(name, extension), Points: points}
		if len(points) < 2 || s.Peak() == 0 {
			return nil, fmt.Errorf("%s: a series needs at least two samples, and one above zero", file)
		}
		all = append(all, s.scaled())
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no .csv file", folder)
	}
	return all, nil
}

func parse(text []byte) (points []Point, err error) {
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, errors.New("the file is binary or UTF-16; save it as UTF-8")
	}
	text = bytes.ReplaceAll(bytes.TrimPrefix(text, []byte("\uFEFF")), []byte("\r\n"), []byte("\n"))
	rows := csv.NewReader(bytes.NewReader(bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))))
	rows.FieldsPerRecord, rows.TrimLeadingSpace = -1, true
	for first := true; ; first = false {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return points, nil
		}
		if err != nil {
			return nil, err
		}
		if first && isHeader(row) || strings.TrimSpace(strings.Join(row, "")) == "" {
			continue
		}
		if points, err = appendRow(points, row); err != nil {
			line, _ := rows.FieldPos(0)
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
	}
}

// isHeader reports whether a first row names the columns. Every timestamp has digits.
func isHeader(row []string) bool { return !strings.ContainsAny(row[0], "0123456789") }

// appendRow skips samples that repeat a time, as they do when a clock is put back.
func appendRow(points []Point, row []string) ([]Point, error) {
	p, err := parseRow(row)
	if err != nil {
		return nil, err
	}
	if len(points) == 0 {
		return append(points, p), nil
	}
	switch back := points[len(points)-1].At.Sub(p.At); {
	case back > clockChange:
		return nil, fmt.Errorf("time %q is %s before an earlier row; sort the rows by time, oldest first", row[0], back)
	case back >= 0:
		return points, nil
	}
	return append(points, p), nil
}

func parseRow(row []string) (Point, error) {
	if len(row) != 2 {
		return Point{}, fmt.Errorf("want two comma-separated columns, time and value, got %.60q", strings.Join(row, ","))
	}
	at, err := parseTime(strings.TrimSpace(row[0]))
	if err != nil {
		return Point{}, err
	}
	amount, err := strconv.ParseFloat(strings.TrimSpace(row[1]), 64)
	if err != nil || amount < 0 || math.IsNaN(amount) || math.IsInf(amount, 0) {
		return Point{}, fmt.Errorf("value %q is not a non-negative number such as 0.25; omit the row of a missing sample", row[1])
	}
	return Point{at, amount}, nil
}

func parseTime(text string) (time.Time, error) {
	if unix, err := strconv.ParseInt(text, 10, 64); err == nil && unix > 0 && unix < maxUnixSeconds {
		return time.Unix(unix, 0).UTC(), nil
	}
	for _, layout := range []string{time.DateTime, "2006-01-02T15:04:05", time.RFC3339} {
		if at, err := time.Parse(layout, text); err == nil {
			return at.UTC(), nil
		}
	}
	return time.Time{}, fmt.Errorf("time %q is neither in Unix seconds nor like 2026-03-02 14:30:00", text)
}
