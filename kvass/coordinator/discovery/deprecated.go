package discovery

// Deprecated: use RemovalDelay.
type Hold = RemovalDelay

// Deprecated: use Pending.
func (s *Set) Silent() bool { return s.Pending() }

// Deprecated: use JobPending.
func (s *Set) SilentOn(job string) bool { return s.JobPending(job) }
