// Package listcost ranks the clients of an API server by the cost of their lists, watches and writes. The figures come
// from API gateways, an audit log or trace lines; all of them yield the same Usage, in bounded memory.
//
// The cost of a request is the time that it took to serve, because every source has it and it covers both large
// responses and long scans.
package listcost

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// Names that stand in for a user.
const (
	// Unverified is a client with a token that the API server has not confirmed.
	Unverified = "(unverified)"
	// Unknown is a client whose user the source does not record.
	Unknown = "(unknown)"
	// Other is the sum of the clients that did not fit into a Table.
	Other = "(other)"
)

// Longer values are truncated. A rule can still match a truncated user agent, as a prefix.
const (
	maxUser      = 512
	maxUserAgent = 128
	maxResource  = 63
)

// Key identifies a client and what it does to a resource.
type Key struct {
	User      string `json:"user"`
	UserAgent string `json:"userAgent"`
	Resource  string `json:"resource"`
	// Verb is watch, create, update, patch or delete; empty for lists.
	Verb string `json:"verb,omitempty"`
}

// WithVerb returns the key for a verb of the Kubernetes API.
func (k Key) WithVerb(verb string) Key {
	k.Verb = verb
	switch verb {
	case "list":
		k.Verb = ""
	case "deletecollection":
		k.Verb = "delete"
	}
	return k
}

// NewKey returns a key of bounded size that is safe to print.
func NewKey(user, userAgent, resource string) Key {
	return Key{User: Printable(user, maxUser), UserAgent: Printable(userAgent, maxUserAgent), Resource: Printable(resource, maxResource)}
}

// Printable truncates text to a number of bytes, and replaces control characters.
func Printable(text string, maxBytes int) string {
	text = strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
	return strings.Clone(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text))
}

// Product returns the start of a user agent up to its version, such as "okhttp/". It is a prefix of the user agent.
func Product(userAgent string) string {
	if i := strings.IndexAny(userAgent, "/ "); i > 0 {
		return strings.TrimSuffix(userAgent[:i+1], " ")
	}
	return userAgent
}

// Usage is what one client's requests with one verb for one resource have cost.
type Usage struct {
	Key
	// Requests is the number of requests that were served, including Pages.
	Requests int64 `json:"requests"`
	// Pages is the number of requests that continued a paginated list.
	Pages int64 `json:"pages,omitempty"`
	// Rewritable is the number of requests that a ReadCache rule could have rewritten, and none did.
	Rewritable int64 `json:"rewritable,omitempty"`
	// Rewritten is the number of requests that a rule rewrote.
	Rewritten int64 `json:"rewritten,omitempty"`
	// Rejected is the number of requests that got 429. They are not among Requests.
	Rejected int64 `json:"rejected,omitempty"`
	// Bytes is the uncompressed size of the responses, or of the requests that write. Only gateways know it.
	Bytes int64 `json:"bytes,omitempty"`
	// Seconds is the total time spent serving the requests.
	Seconds float64 `json:"seconds"`
	// WaitSeconds is the total time that requests waited for the gateway's budgets.
	WaitSeconds float64 `json:"waitSeconds,omitempty"`
}

func (u *Usage) add(more *Usage) {
	u.Requests += more.Requests
	u.Pages += more.Pages
	u.Rewritable += more.Rewritable
	u.Rewritten += more.Rewritten
	u.Rejected += more.Rejected
	u.Bytes += more.Bytes
	u.Seconds += more.Seconds
	u.WaitSeconds += more.WaitSeconds
}

// Rank sums usage by key, and returns it with the most expensive first.
func Rank(sources ...[]Usage) []Usage {
	ranked := []Usage{}
	index := map[Key]int{}
	for _, source := range sources {
		for i := range source {
			at, found := index[source[i].Key]
			if !found {
				at, ranked = len(ranked), append(ranked, Usage{Key: source[i].Key})
				index[source[i].Key] = at
			}
			ranked[at].add(&source[i])
		}
	}
	slices.SortFunc(ranked, func(a, b Usage) int {
		return cmp.Or(cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(b.Requests+b.Rejected, a.Requests+a.Rejected),
			cmp.Compare(a.User, b.User), cmp.Compare(a.UserAgent, b.UserAgent), cmp.Compare(a.Resource, b.Resource),
			cmp.Compare(a.Verb, b.Verb))
	})
	return ranked
}

// TotalSeconds is the cost of all clients together.
func TotalSeconds(all []Usage) (seconds float64) {
	for i := range all {
		seconds += all[i].Seconds
	}
	return seconds
}

// Table sums usage under a bounded number of keys, by the Space-Saving algorithm: a client with more than 1/capacity of
// the total cost is always present. An evicted client is summed under its pattern, as in Fold, if it has enough similar
// ones, and otherwise under Other. It is not safe for concurrent use.
type Table struct {
	capacity  int
	index     map[Key]int // position in entries
	entries   []entry
	byPattern map[Key]map[string]int // number of entries, by patternKey and user
	evicted   map[Key]*Usage         // sums by patternKey, or under Other
}

type entry struct {
	Usage
	weight float64 // its seconds plus those of the entries that it replaced
}

// NewTable returns a Table that holds at most capacity keys.
func NewTable(capacity int) *Table {
	return &Table{capacity: capacity, index: map[Key]int{}, byPattern: map[Key]map[string]int{}, evicted: map[Key]*Usage{}}
}

// Add counts usage.
func (t *Table) Add(u Usage) {
	at, found := t.index[u.Key]
	if !found {
		at = t.freeEntry()
		t.index[u.Key], t.entries[at].Usage = at, Usage{Key: u.Key}
		t.countByPattern(u.Key, 1)
	}
	t.entries[at].add(&u)
	t.entries[at].weight += u.Seconds
}

func (t *Table) freeEntry() (at int) {
	if len(t.entries) < t.capacity {
		t.entries = append(t.entries, entry{})
		return len(t.entries) - 1
	}
	for i := range t.entries {
		if t.entries[i].weight < t.entries[at].weight {
			at = i
		}
	}
	t.evict(&t.entries[at].Usage)
	delete(t.index, t.entries[at].Key)
	return at
}

func (t *Table) countByPattern(k Key, change int) {
	key, ok := k.patternKey()
	if !ok {
		return
	}
	if t.byPattern[key] == nil {
		t.byPattern[key] = map[string]int{}
	}
	users := t.byPattern[key]
	users[k.User] += change
	if users[k.User] == 0 {
		delete(users, k.User)
	}
	if len(users) == 0 {
		delete(t.byPattern, key)
	}
}

func (t *Table) evict(u *Usage) {
	key, ok := u.patternKey()
	if !ok || len(t.byPattern[key]) < MinUsersToMerge || t.evicted[key] == nil && len(t.evicted) >= t.capacity/4 {
		key = Key{User: Other}
	}
	if t.evicted[key] == nil {
		t.evicted[key] = &Usage{Key: key}
	}
	t.evicted[key].add(u)
	t.countByPattern(u.Key, -1)
}

// Usage returns what was counted, in no particular order.
func (t *Table) Usage() []Usage {
	all := make([]Usage, 0, len(t.entries)+1)
	for i := range t.entries {
		all = append(all, t.entries[i].Usage)
	}
	for _, sum := range t.evicted {
		all = append(all, *sum)
	}
	return all
}
