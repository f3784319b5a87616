//go:build !linux

package writeback

import "os"

func step(*os.File, int64) error { return nil }

func isLastReference(*os.File) bool { return false }

func isLocal(string) bool { return false }
