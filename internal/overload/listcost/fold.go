package listcost

import "strings"

// Patterns that stand for many users.
const (
	nodes                 = "system:node:*"
	systemServiceAccounts = "system:serviceaccount:kube-system:*"
	serviceAccounts       = "system:serviceaccount:*"
	anyUser               = "*"
)

// Alike is the number of users from which a ranking shows them as one.
const Alike = 10

// IsPattern reports whether a user stands for all whose names start with what precedes its asterisk.
func IsPattern(user string) bool { return strings.HasSuffix(user, "*") }

// folded returns the key under which a client is summed with alike ones, and whether there is one.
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

// Fold sums the clients of one kind that run the same program against the same resource, if there are at least so
// many, and ranks the result. A user who stands out among them stays apart.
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

// keepMinorUsers drops the users who are not to be summed under the pattern.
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
