package wire

import "time"

// Order is what a shard scrapes from now on. It is whole, or a change of the order that the shard has.
type Order struct {
	// Epoch is how often the leader has changed. A shard that knows a later one refuses the order, so a leader that does not know yet that it was replaced
	// does no harm.
	Epoch int64 `json:"epoch"`
	// Leader tells apart two that have the same epoch, because they do not know of each other: a shard follows the first.
	Leader string `json:"leader,omitempty"`
	// Generation counts the orders of an epoch for this shard, from 1.
	Generation int64 `json:"generation"`
	// Base is the generation that Add and Remove are changes of. 0 means that Add is all there is. A shard that has another one answers 409,
	// and gets a whole order.
	Base int64 `json:"base,omitempty"`
	// BaseEpoch is the epoch of Base if that is an earlier one: a new leader goes on from what the last one ordered. 0 is Epoch.
	BaseEpoch int64 `json:"baseEpoch,omitempty"`
	// Remove is the key of each target that goes, of those that Base has.
	Remove []Key `json:"remove,omitempty"`
	// Add has targets that are new, or of which something else is told.
	Add []Target `json:"add,omitempty"`
	// Alone says that no target may have two scrapers: after a start of its server, the shard scrapes nothing before it has got an order.
	Alone bool `json:"alone,omitempty"`
	// Files has the text of each Target.File in Add. A shard keeps a file while one of its targets names it.
	Files map[string]string `json:"files,omitempty"`
	// SampleLimit is the sample_limit for jobs that have none. 0 means unlimited.
	SampleLimit uint `json:"sampleLimit,omitempty"`
}

// Target is one endpoint as a job of the user's configuration scrapes it.
type Target struct {
	Key Key    `json:"key"`
	Job string `json:"job"` // job_name of the configuration; a label "job" may say another one
	// Labels are those after the job's relabel_configs, and with them __address__, __scheme__, __metrics_path__, __param_<name>, __scrape_interval__ and
	// __scrape_timeout__.
	Labels map[string]string `json:"labels"`
	// Lasting is a key that stays when the user edits how the job scrapes its targets. The shard tells it with the target's Status. 0 if the coordinator is older than that.
	Lasting Key `json:"lasting,omitzero"`
	// File names the entry of Order.Files that defines the job, and FileHash its version. Both are empty for a job that
	// the shard reads from its own configuration.
	File     string `json:"file,omitempty"`
	FileHash Key    `json:"fileHash,omitzero"`
}

// State is what a shard says of itself.
type State struct {
	Shard      string    `json:"shard"`   // name that the sidecar was given
	Started    time.Time `json:"started"` // the sidecar
	Epoch      int64     `json:"epoch"`   // of the order it has; 0 if it never got one
	Generation int64     `json:"generation"`
	Config     Config    `json:"config"`
	Server     Server    `json:"server"`
	Targets    []Status  `json:"targets"` // that it has to scrape, or still does, by key
	// Waits says that it scrapes nothing until it gets an order, also one without changes.
	Waits bool `json:"waits,omitempty"`
	// Idle is since when it has no targets; zero if it has some.
	Idle time.Time `json:"idle,omitzero"`
	// AcceptsFiles is false for a sidecar that is too old for Order.Files and Order.SampleLimit.
	AcceptsFiles bool `json:"acceptsFiles,omitempty"`
	// SampleLimit is that of the current order.
	SampleLimit uint `json:"sampleLimit,omitempty"`
}

// Config is the user's configuration as the shard has it.
type Config struct {
	// Hash is that of the file's bytes. It differs from the coordinator's while an edit is on its way.
	Hash string `json:"hash"`
	// Problem is why the file is not in use, and what to write instead; the last good one is used meanwhile.
	Problem string `json:"problem,omitempty"`
	// Jobs is the hash of the names of the main file's jobs, as the server has read it last; empty if that is not known. Shards may have other files that agree in that.
	Jobs string `json:"jobs,omitempty"`
	// Refused says that the server has refused a file, and has not read a later one since.
	Refused bool `json:"refused,omitempty"`
}

// Server is the Prometheus, agent or vmagent beside a sidecar.
type Server struct {
	Kind    string    `json:"kind"` // prometheus, agent or vmagent
	Version string    `json:"version,omitempty"`
	Ready   bool      `json:"ready"`
	Problem string    `json:"problem,omitempty"` // why it is not ready, or does not follow its order
	Started time.Time `json:"started"`
	// Head is how many series its memory holds, those of targets that left a while ago among them; negative if it does not say.
	Head int64 `json:"head"`
	// Pending is how many samples wait to be sent to a remote storage.
	Pending int64 `json:"pending"`
	// Unsaved says whether blocks on its disk are not in an object storage yet. Nil if nothing sends them there.
	Unsaved *bool `json:"unsaved,omitempty"`
	// Memory that its process has, in bytes; 0 if it does not say.
	Memory int64 `json:"memory,omitempty"`
}

// Health of a target.
type Health string

// What Prometheus says of targets.
const (
	Unknown Health = "unknown" // not scraped yet
	Up      Health = "up"
	Down    Health = "down"
)

// Status of a target on a shard.
type Status struct {
	Key Key    `json:"key"`
	Job string `json:"job,omitempty"` // empty if the sidecar is older than that
	// Lasting is what the order said: by that a coordinator that has just begun knows the target again after its job was edited.
	Lasting Key `json:"lasting,omitzero"`
	// Series is SeriesOf the target, for coordinators and orders that are older than Lasting: they know it again after its interval was edited. 0 if the sidecar is older than that.
	Series Key    `json:"series,omitzero"`
	Health Health `json:"health"`
	Error  string `json:"error,omitempty"` // of the last scrape
	// Since is when this shard was ordered to scrape it, by the same clock as Scraped; it stays when the sidecar starts anew. By that a coordinator that has just
	// begun knows a move that is under way, and how long ago a target has moved.
	Since time.Time `json:"since,omitzero"`
	// Leaving says that the shard has not to scrape it any more, and that its server has not heard of that yet.
	Leaving bool `json:"leaving,omitempty"`
	// Scraped is when it was scraped last by this shard; zero if it was not yet.
	Scraped time.Time `json:"scraped,omitzero"`
	// Samples of a scrape, before and after the job's metric_relabel_configs; negative if not known.
	Samples int64 `json:"samples"`
	Kept    int64 `json:"kept"`
	// FileHash is that of the Target.
	FileHash Key `json:"fileHash,omitzero"`
}

// Problem is why a request was refused.
type Problem struct {
	Reason  Reason `json:"reason"`
	Message string `json:"message"` // for people: what is wrong, and what to do
	// Epoch and Generation that the shard has.
	Epoch      int64 `json:"epoch"`
	Generation int64 `json:"generation"`
}

// Reason of a refusal, for programs.
type Reason string

// Reasons.
const (
	OldEpoch     Reason = "OldEpoch"     // somebody else leads: stop
	OtherBase    Reason = "OtherBase"    // send a whole order
	Unauthorized Reason = "Unauthorized" // the token or the certificate is not the shard's
	Invalid      Reason = "Invalid"      // the order cannot be read
	Failed       Reason = "Failed"       // the shard could not keep the order: try again
)
