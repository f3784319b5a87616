// Package compat checks that everything users rely on in the last release still works: the exported Go API, CRDs, Helm
// values, commands and flags, metrics, and stored data. Run it with make compat.
//
// The baselines in testdata/released are written by the released code (hack/compat-baseline), so a check compiles only
// the checkout. That script runs these tests inside the released commit, so they may use only its API.
// testdata/accepted.txt lists differences that were reviewed and break no user.
package compat
