// Package fleet computes the fleet's scale-down queue: which scale-downs the budgets admit now, in which order the
// others follow, and whether too many rollbacks suspend them all. It does no I/O.
//
// A scale-down enters the queue once every other guard of package plan has passed it. If it is admitted but not
// applied, it is requeued after an hour.
package fleet
