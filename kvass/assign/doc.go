// Package assign decides which shard scrapes which target, and how many shards there have to be. A coordinator calls, in each pass,
//
//	Locate   reports of shards       -> which of them answer, where each target is
//	Decide   shards and targets      -> a shard for each target, moves, the number of shards, notes
//	Handover the plan and the reports -> what each shard scrapes now, so that a move misses no scrape, or never has two
//
// and gives back with the next pass what the plan says in Spare, the shard of each target, when it moved, and From and Up as Locate wrote them; one that has just begun
// has none of that, and moves nothing for it.
//
// All are pure: the same input gives the same bytes, on every replica and after every restart. It owns no state, and never looks at a target's health to decide
// whether it is scraped: a target that is down has to show up=0.
package assign
