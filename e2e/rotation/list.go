package main

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// A test without a measured duration has "?" in the list, and is assumed to take assumedDuration.
const (
	unmeasured      = "?"
	assumedDuration = 5 * time.Minute
)

// entry is a line "SUITE TEST DURATION" of the list.
type entry struct {
	suite, test string
	duration    time.Duration
	line        int // index of the line in the file
}

func readList(file string) (lines []string, entries []entry, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, err
	}
	lines = strings.Split(string(text), "\n")
	for i, line := range lines {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		e := entry{suite: fields[0], duration: assumedDuration, line: i}
		if len(fields) == 3 && fields[2] != unmeasured {
			e.duration, err = time.ParseDuration(fields[2])
		}
		if len(fields) != 3 || err != nil || e.duration <= 0 {
			return nil, nil, fmt.Errorf("%s:%d: expected a suite, a test, and a duration such as 90s or %q", file, i+1, unmeasured)
		}
		e.test = fields[1]
		entries = append(entries, e)
	}
	return lines, entries, nil
}
