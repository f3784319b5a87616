// Package soak generates, prints, parses and shrinks the sequences of operations that make soak applies to tenants.
// It does no I/O: e2e/suites/soak runs the operations, and package check judges the result.
package soak

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// MaxTenants is the most that a sequence can name.
const MaxTenants = 9

// Operation is written as [TENANT/]KIND[:VARIANT][@DELAY], such as 2/rotate:ca@20s.
type Operation struct {
	// Tenant is the index of the tenant. The text counts from 1, and omits the first.
	Tenant  int
	Kind    Kind
	Variant string
	// Delay is the time from the start of the round.
	Delay time.Duration
}

// Round is a set of operations that overlap. They are joined by "+".
type Round []Operation

// Sequence is a list of rounds, joined by ",". A round starts once the tenants have settled after the previous one.
type Sequence []Round

func (o Operation) String() string {
	text := string(o.Kind)
	if o.Tenant > 0 {
		text = fmt.Sprintf("%d/%s", o.Tenant+1, text)
	}
	if o.Variant != "" {
		text += ":" + o.Variant
	}
	if o.Delay > 0 {
		text += "@" + o.Delay.String()
	}
	return text
}

func (r Round) String() string { return join(r, "+") }

func (s Sequence) String() string { return join(s, ",") }

func join[T fmt.Stringer](items []T, separator string) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = item.String()
	}
	return strings.Join(texts, separator)
}

// Len returns the number of operations.
func (s Sequence) Len() int { return len(slices.Concat(s...)) }

// Tenants returns how many tenants the sequence needs.
func (s Sequence) Tenants() int {
	count := 1
	for _, o := range slices.Concat(s...) {
		count = max(count, o.Tenant+1)
	}
	return count
}

// Parse reads what Sequence.String has written. It rejects sequences that Generate would not produce because their
// operations exclude each other.
func Parse(text string) (Sequence, error) {
	var sequence Sequence
	for roundText := range strings.SplitSeq(text, ",") {
		var round Round
		for operationText := range strings.SplitSeq(roundText, "+") {
			o, err := parseOperation(strings.TrimSpace(operationText))
			if err == nil {
				err = conflict(sequence, round, o)
			}
			if err != nil {
				return nil, fmt.Errorf("invalid operation %q: %w", operationText, err)
			}
			round = append(round, o)
		}
		sequence = append(sequence, round)
	}
	return sequence, nil
}

var operationSyntax = regexp.MustCompile(`^(?:([1-9])/)?([a-z-]+)(?::([a-z0-9-]+))?(?:@([0-9].*))?$`)

func parseOperation(text string) (Operation, error) {
	match := operationSyntax.FindStringSubmatch(text)
	if match == nil {
		return Operation{}, errors.New("expected [TENANT/]KIND[:VARIANT][@DELAY], such as rotate:ca@20s")
	}
	tenant, _ := strconv.Atoi(cmp.Or(match[1], "1"))
	delay, err := time.ParseDuration(cmp.Or(match[4], "0s"))
	o := Operation{Tenant: tenant - 1, Kind: Kind(match[2]), Variant: match[3], Delay: delay}
	switch rule, known := catalog[o.Kind]; {
	case !known:
		return o, fmt.Errorf("the kind must be one of %v", Kinds())
	case len(rule.variants) == 0 && o.Variant != "":
		return o, fmt.Errorf("%s has no variants", o.Kind)
	case len(rule.variants) > 0 && !slices.Contains(rule.variants, o.Variant):
		return o, fmt.Errorf("the variant must be one of %v", rule.variants)
	}
	return o, err
}
