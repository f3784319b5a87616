// Package simulate replays a fleet's snapshot under two sets of policies, and reports the difference. It converts
// recorded usage to demand for package replay, and compares the results. Components without data are counted, not
// estimated.
package simulate
