package build

import (
	"errors"
	"regexp"
)

// quotedInput matches the messages in which YAML parsers, kustomize and Helm quote their input. Unparsable input may be
// a Secret, so the quoted text is removed from all errors.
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

// withoutQuotedInput removes quoted input from the joined errors. If there is none, it returns err unchanged.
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
