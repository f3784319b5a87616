package notify

// This file keeps the names that earlier releases exported.

// Deprecated: use Enqueue.
func (s *Sender) Tell(e Event) { s.Enqueue(e) }

// Deprecated: use RolledBack.
const Regretted = RolledBack

// Deprecated: use ProbeRecovered.
const ProbeOver = ProbeRecovered

// Deprecated: use FleetResumed.
const FleetGoesOn = FleetResumed

// Deprecated: use ScaleDownsStopped.
const DownsStopped = ScaleDownsStopped
