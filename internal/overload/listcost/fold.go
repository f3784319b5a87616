package listcost

import "strings"

// Patterns that stand for many users.
const (
	nodes                 = "system:node:*"
	systemServiceAccounts = "system:serviceaccount:kube-system:*"
	serviceAccounts       = "system:serviceaccount:*"
	anyUser               = "*"
)

// Alike is the minimum number of similar users, such as nodes, that a ranking merges into one pattern.
const Alike = 10

// IsPattern reports whether a user is a pattern with a trailing asterisk, such as system:node:*.
func IsPattern(user string) bool { return strings.HasSuffix(user, "*") }

// folded returns the key, with a user pattern, under which similar clients are summed, and whether there is one.
func (k Key) folded() (Key, bool) {
	user := k.User
	k.User, k.UserAgent = anyUser, Product(k.UserAgent)
	for _, pattern := range [...]string{nodes, systemServiceAccounts, serviceAccounts} {
		if strings.HasPrefix(user, strings.TrimSuffix(pattern, "*")) {
			k.User = pattern
			return k, true
		}
	}
	named := user != Unverified && user != Unknown && user != Other
	return k, named && !strings.HasPrefix(user, "system:") && !strings.HasPrefix(user, "metapilot:")
}

type alikeClients struct {
	seconds float64
	users   map[string]float64
}

// Fold merges the users of one kind, such as nodes, that run the same program against the same resource, and ranks the
// result. least is the smallest group to merge. A user with an outsized share of the cost is listed separately.
func Fold(clients []Usage, least int) []Usage {
	groups := map[Key]*alikeClients{}
	for i := range clients {
		if key, ok := clients[i].folded(); ok {
			if groups[key] == nil {
				groups[key] = &alikeClients{users: map[string]float64{}}
			}
			groups[key].seconds += clients[i].Seconds
			groups[key].users[clients[i].User] += clients[i].Seconds
		}
	}
	for key, g := range groups {
		g.keepMinorUsers(key.User, least)
	}
	all := make([]Usage, len(clients))
	for i, u := range clients {
		if key, ok := u.folded(); ok {
			if _, minor := groups[key].users[u.User]; minor {
				u.Key = key
			}
		}
		all[i] = u
	}
	return Rank(all)
}

// keepMinorUsers keeps the users to merge: those with at most 1.2/least of the group's cost, if there are enough.
func (g *alikeClients) keepMinorUsers(pattern string, least int) {
	_, begun := g.users[pattern]
	for user, seconds := range g.users {
		if seconds*float64(least) > 1.2*g.seconds {
			delete(g.users, user)
		}
	}
	if !begun && len(g.users) < least {
		clear(g.users)
	}
}
