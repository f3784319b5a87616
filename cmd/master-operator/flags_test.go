package main

import (
	"testing"

	"github.com/metapilot/metapilot/internal/controller/program/programtest"
)

func TestFlagReference(t *testing.T) {
	programtest.CheckFlagReference(t, new(options).flagSet())
}
