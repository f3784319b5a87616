// Package archtest tests the repository's structure: import directions, the purity of decision packages, the lengths of
// files and functions, and package names.
//
// It parses every module without building it, so build tags hide nothing. Checks that need types are in golangci-lint.
package archtest
