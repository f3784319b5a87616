// Package migration tests the data plane of migrations under faults, with real processes. Run it with make
// e2e-migration.
package migration
