package policy

import "github.com/metapilot/metapilot/scaler/model"

// Defaults is who has said what nobody else has.
const Defaults = "Metapilot's defaults"

// Value is one field of a policy, and who said it.
type Value struct {
	Field, Value, From string
	Overruled          []Value // what weaker layers say of it, the strongest first, and last the default
}

// Values are all fields, in the order of the API.
func (e *Effective) Values() []Value {
	all := make([]Value, len(fields))
	for f := range fields {
		all[f] = e.value(f)
		if e.from[f] > 0 {
			all[f].Overruled = e.overruled(f)
		}
	}
	return all
}

// Value of a field by its name in the API.
func (e *Effective) Value(field string) Value { return e.value(indexOf(field)) }

// ExplicitValues are the fields of which anybody has said anything.
func (e *Effective) ExplicitValues() (some []Value) {
	for f := range fields {
		if e.from[f] > 0 {
			some = append(some, e.value(f))
		}
	}
	return some
}

func (e *Effective) value(f int) Value {
	return Value{Field: fields[f].name, Value: fields[f].show(&e.Policy), From: e.origin(f)}
}

// origin is who said a field.
func (e *Effective) origin(f int) string {
	if e.from[f] == 0 {
		return Defaults
	}
	return e.layers.who(e.voices[e.from[f]-1].policy)
}

// overruled is what the voices below that of a field say of it.
func (e *Effective) overruled(f int) (all []Value) {
	for v := int(e.from[f]) - 2; v >= 0; v-- {
		var alone model.Policy
		if fields[f].take(&alone, &e.voices[v].said) {
			all = append(all, Value{Field: fields[f].name, Value: fields[f].show(&alone), From: e.layers.who(e.voices[v].policy)})
		}
	}
	return append(all, Value{Field: fields[f].name, Value: fields[f].show(&e.layers.defaults), From: Defaults})
}
