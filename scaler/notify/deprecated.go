package notify

// This file keeps the names that earlier releases exported.

// Deprecated: use Enqueue.
func (s *Sender) Tell(e Event) { s.Enqueue(e) }
