// Package compat checks that everything users rely on in any release still works: the exported Go API, CRDs, Helm
// values, commands and flags, metrics, and stored data. Run it with make compat.
//
// testdata/released/commits lists the releases, oldest first. Each release has a folder of baselines that were recorded
// from its own code, so a check compiles only the current checkout. hack/compat-baseline records them by running these
// tests inside the released commit, so the tests may use only the API of the newest release. testdata/accepted.txt
// lists differences that were reviewed and break no user.
package compat
