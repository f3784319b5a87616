package listcost

import "strings"

// Patterns that stand for many users.
const (
	anyNode                 = "system:node:*"
	anySystemServiceAccount = "system:serviceaccount:kube-system:*"
	anyServiceAccount       = "system:serviceaccount:*"
	anyUser                 = "*"
)

// MinUsersToMerge is the minimum number of similar users, such as nodes, that a ranking merges into one pattern.
const MinUsersToMerge = 10

// IsPattern reports whether a user is a pattern with a trailing asterisk, such as system:node:*.
func IsPattern(user string) bool { return strings.HasSuffix(user, "*") }

// patternKey returns the key, with a user pattern, under which similar clients are summed, and whether there is one.
func (k Key) patternKey() (Key, bool) {
	user := k.User
	k.User, k.UserAgent = anyUser, Product(k.UserAgent)
	for _, pattern := range [...]string{anyNode, anySystemServiceAccount, anyServiceAccount} {
		if strings.HasPrefix(user, strings.TrimSuffix(pattern, "*")) {
			k.User = pattern
			return k, true
		}
	}
	identified := user != Unverified && user != Unknown && user != Other
	return k, identified && !strings.HasPrefix(user, "system:") && !strings.HasPrefix(user, "metapilot:")
}

type userGroup struct {
	seconds float64            // time spent serving all users with one patternKey
	users   map[string]float64 // the same, by user
}

// Fold merges the users of one kind, such as nodes, that use the same user agent on the same resource, and ranks the
// result. minUsers is the smallest group to merge. A user with an outsized share of the cost is listed separately.
func Fold(clients []Usage, minUsers int) []Usage {
	groups := map[Key]*userGroup{}
	for i := range clients {
		if key, ok := clients[i].patternKey(); ok {
			if groups[key] == nil {
				groups[key] = &userGroup{users: map[string]float64{}}
			}
			groups[key].seconds += clients[i].Seconds
			groups[key].users[clients[i].User] += clients[i].Seconds
		}
	}
	for key, g := range groups {
		g.keepMergeable(key.User, minUsers)
	}
	all := make([]Usage, len(clients))
	for i, u := range clients {
		if key, ok := u.patternKey(); ok {
			if _, merge := groups[key].users[u.User]; merge {
				u.Key = key
			}
		}
		all[i] = u
	}
	return Rank(all)
}

// keepMergeable removes the users that cost over 20% more than an equal share among minUsers. If too few remain, it
// removes all, unless the input already has an entry for the pattern.
func (g *userGroup) keepMergeable(pattern string, minUsers int) {
	_, alreadyMerged := g.users[pattern]
	for user, seconds := range g.users {
		if seconds*float64(minUsers) > 1.2*g.seconds {
			delete(g.users, user)
		}
	}
	if !alreadyMerged && len(g.users) < minUsers {
		clear(g.users)
	}
}
