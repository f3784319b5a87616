//go:build !linux

package writeback

import "os"

func step(*os.File, int64) error { return nil }
