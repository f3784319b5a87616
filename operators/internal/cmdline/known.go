// Package cmdline knows the flags of each supported version of etcd and Kubernetes, and the syntax of their values.
package cmdline

import (
	"embed"
	"fmt"
	"strings"
)

// known is written by hack/known-flags. Each line is a name and its type: in <component>-<minor>.txt a flag, and in
// names-<minor>.txt a gate, a plugin, or the version that the files describe.
//
//go:embed known
var known embed.FS

// Types returns the flags of a component's minor version, such as 1.36, with their types; nothing if it is not known.
func Types(component, series string) map[string]string {
	raw, _ := known.ReadFile("known/" + component + "-" + series + ".txt")
	types := map[string]string{}
	for line := range strings.Lines(string(raw)) {
		name, kind, _ := strings.Cut(strings.TrimSpace(line), " ")
		types[name] = kind
	}
	return types
}

// KnownNames lists the names of one type, such as gate, of a minor version; nothing if that is not supported.
func KnownNames(series, kind string) (names []string) {
	raw, _ := known.ReadFile("known/names-" + series + ".txt")
	for line := range strings.Lines(string(raw)) {
		if name, found := strings.CutSuffix(strings.TrimSpace(line), " "+kind); found {
			names = append(names, name)
		}
	}
	return names
}

// DidYouMean returns the end of an error message: the most similar known flag, or else general advice.
func DidYouMean(name string, knownFlags []string) string {
	if best := NearestName(name, knownFlags); best != "" {
		return fmt.Sprintf("; did you mean --%s?", best)
	}
	return "; check its documentation, or remove the flag"
}

// NearestName returns the candidate that differs least from a name; empty if none is near.
func NearestName(name string, candidates []string) (best string) {
	nearest := 4 // A candidate must be fewer edits away than this.
	for _, candidate := range candidates {
		if d := distance(name, candidate); d < nearest {
			best, nearest = candidate, d
		}
	}
	return best
}

// distance returns the Levenshtein edit distance between two strings.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
