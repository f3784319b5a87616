// Package compat checks that everything users rely on in any release still works: the exported Go API, CRDs, Helm
// values, commands and flags, metrics, and stored data. Run it with make compat.
//
// testdata/released/commits lists the releases, oldest first. Each has a folder of baselines that its own code has
// written (hack/compat-baseline), so a check compiles only the checkout. That script runs these tests inside the
// released commit, so they may use only the API of the newest release. testdata/accepted.txt lists differences that
// were reviewed and break no user.
package compat
