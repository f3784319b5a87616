// Package fleetreport reads a fleet's objects for a report, page by page, and stores scheduled reports as FleetReports.
// It writes no other objects.
package fleetreport
