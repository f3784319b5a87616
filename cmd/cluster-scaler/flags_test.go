package main

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/controller/program/programtest"
)

func TestFlagReference(t *testing.T) {
	programtest.CheckFlagReference(t, new(options).flagSet())
}

func TestDefaultsMakeSense(t *testing.T) {
	if _, err := parse(nil); err != nil {
		t.Error(err)
	}
	_, err := parse([]string{"--events-url", "http://events.example.org", "--report-schedule", "daily"})
	if err == nil || !strings.Contains(err.Error(), "--events-plain-http") || !strings.Contains(err.Error(), "--report-schedule") {
		t.Errorf("of two mistakes it says %v", err)
	}
}
