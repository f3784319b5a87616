// Package snapshot records a fleet's usage, sizes and policies in one file that can be replayed elsewhere, and reads
// such files. docs/reference/snapshot.md describes the format.
//
// Fields are copied one by one, so that annotations, environment variables, arguments and other free text never end up
// in a snapshot.
package snapshot
