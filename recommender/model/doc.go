// Package model stores a container's usage history and OOM kills, and encodes them as a checkpoint of about 4 KiB.
//
// A period without samples is a gap, never zero usage. The package does no I/O and reads no clock. Package estimator turns
// the history into recommendations.
package model
