package build

import (
	"errors"
	"regexp"
)

// quotedInput matches the messages in which YAML parsers, kustomize and Helm quote their input. What does not parse
// cannot be recognized as a Secret, so the quotes are removed from all errors.
var quotedInput = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`(?s)literal sources \[.*`), "a literal of a generator is invalid; write key=value"},
	{regexp.MustCompile(`(?s)line \[[\d ]*\] has invalid utf8 bytes.*`), "a line is not valid UTF-8"},
	{regexp.MustCompile(`unknown anchor '.*' referenced`), "unknown anchor referenced; quote a value that starts with *"},
	{regexp.MustCompile(`anchor '.*' value contains itself`), "an anchor contains itself"},
	{regexp.MustCompile("(?s)(cannot (?:decode|unmarshal) !\\S*) `.*` (as a|into) "), "$1 $2 "},
	{regexp.MustCompile(`(?s)(invalid map key:|unsupported map key of type).*`), "invalid map key; quote a value that starts with { or ["},
	{regexp.MustCompile(`(?s):? node contents:.*`), ""},
	{regexp.MustCompile(`key (map )?".*" has no value`), "a key has no value; escape the commas in values"},
}

// withoutQuotedInput returns the error itself unless one of the joined errors quotes its input.
func withoutQuotedInput(err error) error {
	all, changed := SplitErrors(err), false
	for i := range all {
		for _, q := range quotedInput {
			if message := all[i].Error(); q.pattern.MatchString(message) {
				all[i], changed = errors.New(q.pattern.ReplaceAllString(message, q.replacement)), true
			}
		}
	}
	if !changed {
		return err
	}
	return errors.Join(all...)
}
