package promclient

import "time"

// Polling configures a caller that repeats its queries in rounds.
type Polling struct {
	Client *Client
	// Matchers are added to every selector, such as cluster="one". They must be valid PromQL.
	Matchers string
	// Period is the interval between rounds.
	Period time.Duration
	// BatchSize limits the namespaces in one query.
	BatchSize int
}
