package wire

import "time"

// Order assigns targets to a shard, either in full or as a delta to its current assignment.
type Order struct {
	// Epoch is the leader's fencing token. A shard that has seen a higher one rejects the order.
	Epoch int64 `json:"epoch"`
	// Leader distinguishes two leaders with the same epoch. A shard follows the first.
	Leader string `json:"leader,omitempty"`
	// Generation numbers the assignments sent to this shard within an epoch, starting at 1.
	Generation int64 `json:"generation"`
	// Base is the generation that the delta applies to, or 0 for a full assignment. A mismatch gives OtherBase.
	Base int64 `json:"base,omitempty"`
	// BaseEpoch is the epoch of Base if a previous leader sent that, and otherwise 0.
	BaseEpoch int64 `json:"baseEpoch,omitempty"`
	// Remove lists the targets to stop scraping.
	Remove []Key `json:"remove,omitempty"`
	// Add lists the new and changed targets.
	Add []Target `json:"add,omitempty"`
	// Alone forbids overlapping scrapes: after its server restarts, the shard waits for an order before it scrapes.
	Alone bool `json:"alone,omitempty"`
	// Files has the text of each Target.File in Add. A shard keeps a file while one of its targets names it.
	Files map[string]string `json:"files,omitempty"`
	// SampleLimit is the sample_limit for jobs that have none. 0 means unlimited.
	SampleLimit uint `json:"sampleLimit,omitempty"`
}

// Target is one endpoint as a job of the user's configuration scrapes it.
type Target struct {
	Key Key    `json:"key"`
	Job string `json:"job"` // the job_name, which may differ from the job label
	// Labels are the result of relabel_configs, including scrape settings such as __address__ and __metrics_path__.
	Labels map[string]string `json:"labels"`
	// Lasting is a key that survives edits of the job's scrape settings. Older coordinators send 0.
	Lasting Key `json:"lasting,omitzero"`
	// File names the entry of Order.Files that defines the job, and FileHash its version. Both are empty for a job that
	// the shard reads from its own configuration.
	File     string `json:"file,omitempty"`
	FileHash Key    `json:"fileHash,omitzero"`
}

// State is a sidecar's report on its shard.
type State struct {
	Shard      string    `json:"shard"`   // the sidecar's --name
	Started    time.Time `json:"started"` // start time of the sidecar
	Epoch      int64     `json:"epoch"`   // of the current order; 0 if there is none
	Generation int64     `json:"generation"`
	Config     Config    `json:"config"`
	Server     Server    `json:"server"`
	Targets    []Status  `json:"targets"` // assigned and leaving targets, sorted by key
	// Waits is true if the shard scrapes nothing until it gets an order, even an empty one.
	Waits bool `json:"waits,omitempty"`
	// Idle is the time since which the shard has had no targets, or zero.
	Idle time.Time `json:"idle,omitzero"`
	// AcceptsFiles is false for a sidecar that is too old for Order.Files and Order.SampleLimit.
	AcceptsFiles bool `json:"acceptsFiles,omitempty"`
	// SampleLimit echoes Order.SampleLimit of the current order.
	SampleLimit uint `json:"sampleLimit,omitempty"`
}

// Config is the status of the user's configuration on a shard.
type Config struct {
	// Hash covers the file's content. It differs from the coordinator's while an edit propagates.
	Hash string `json:"hash"`
	// Problem says why the last good version is in use instead of the current file.
	Problem string `json:"problem,omitempty"`
	// Jobs is a hash of the job names in the main file that the server last loaded, if known.
	Jobs string `json:"jobs,omitempty"`
	// Refused is true if the server rejected a file and has not loaded a newer one.
	Refused bool `json:"refused,omitempty"`
}

// Server is the Prometheus, agent or vmagent beside a sidecar.
type Server struct {
	Kind    string    `json:"kind"` // prometheus, agent or vmagent
	Version string    `json:"version,omitempty"`
	Ready   bool      `json:"ready"`
	Problem string    `json:"problem,omitempty"` // why it is not ready, or not up to date
	Started time.Time `json:"started"`
	// Head is the number of series in memory, including stale ones; negative if unknown.
	Head int64 `json:"head"`
	// Pending is the number of samples queued for remote write.
	Pending int64 `json:"pending"`
	// Unsaved is true if local blocks await upload to object storage. It is nil if nothing uploads them.
	Unsaved *bool `json:"unsaved,omitempty"`
	// Memory is the resident memory in bytes, or 0 if unknown.
	Memory int64 `json:"memory,omitempty"`
}

// Health is the result of a target's last scrape.
type Health string

// The health values that Prometheus reports.
const (
	Unknown Health = "unknown" // not scraped yet
	Up      Health = "up"
	Down    Health = "down"
)

// Status is the state of a target on a shard.
type Status struct {
	Key Key    `json:"key"`
	Job string `json:"job,omitempty"` // empty from older sidecars
	// Lasting echoes Target.Lasting, so that a new coordinator recognizes the target after an edit of its job.
	Lasting Key `json:"lasting,omitzero"`
	// Series is the target's [SeriesOf] key, which is used if Lasting is 0. Older sidecars send 0.
	Series Key    `json:"series,omitzero"`
	Health Health `json:"health"`
	Error  string `json:"error,omitempty"` // of the last scrape
	// Since is when the target was assigned, by the shard's clock. A new coordinator uses it to resume moves.
	Since time.Time `json:"since,omitzero"`
	// Leaving is true if the target was removed but the server still scrapes it.
	Leaving bool `json:"leaving,omitempty"`
	// Scraped is the time of the last scrape on this shard, or zero.
	Scraped time.Time `json:"scraped,omitzero"`
	// Samples and Kept count a scrape's samples before and after metric relabeling; negative if unknown.
	Samples int64 `json:"samples"`
	Kept    int64 `json:"kept"`
	// FileHash echoes Target.FileHash.
	FileHash Key `json:"fileHash,omitzero"`
}

// Problem is the response to a rejected request.
type Problem struct {
	Reason  Reason `json:"reason"`
	Message string `json:"message"`
	// Epoch and Generation are those of the shard's current order.
	Epoch      int64 `json:"epoch"`
	Generation int64 `json:"generation"`
}

// Reason is the machine-readable cause of a Problem.
type Reason string

// Reasons.
const (
	OldEpoch     Reason = "OldEpoch"     // another coordinator leads; stop
	OtherBase    Reason = "OtherBase"    // Order.Base is not the current generation; send a full assignment
	Unauthorized Reason = "Unauthorized" // wrong token or certificate
	Invalid      Reason = "Invalid"      // malformed order
	Failed       Reason = "Failed"       // the shard could not save the order; retry
)
