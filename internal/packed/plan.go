package packed

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
)

// plan is how values of a type are written, and read into a value that is zero.
type plan struct {
	of    reflect.Type
	place uint16  // of a kind of objects
	parts []*plan // of a struct, by field; nil for one that is not exported
	write func(*writer, reflect.Value)
	read  func(*reader, reflect.Value)
}

// planner has a plan for each type that was met.
type planner map[reflect.Type]*plan

func (all planner) of(t reflect.Type) *plan {
	if p := all[t]; p != nil {
		return p
	}
	p := &plan{of: t}
	all[t] = p // before its parts, of which one may be of the same type
	switch {
	case t == reflect.TypeFor[resource.Quantity]():
		p.write, p.read = writeAmount, func(r *reader, v reflect.Value) { *v.Addr().Interface().(*resource.Quantity) = *r.amount() }
	case t == reflect.TypeFor[*resource.Quantity]():
		p.write = func(w *writer, v reflect.Value) { writeAmount(w, v.Elem()) }
		p.read = func(r *reader, v reflect.Value) { v.Set(reflect.ValueOf(r.amount())) }
	case t == reflect.TypeFor[time.Time]():
		p.write, p.read = writeTime, readTime
	case t.Kind() == reflect.Map && t.Elem() == reflect.TypeFor[resource.Quantity]():
		all.amounts(p)
	default:
		all.plain(p)
	}
	return p
}

// plain values are those that say all that they are by what can be seen of them.
func (all planner) plain(p *plan) {
	switch p.of.Kind() {
	case reflect.String:
		p.write, p.read = func(w *writer, v reflect.Value) { w.text(v.String()) }, func(r *reader, v reflect.Value) { v.SetString(r.text()) }
	case reflect.Bool:
		p.write, p.read = writeBool, func(r *reader, v reflect.Value) { v.SetBool(r.number() == 1) }
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		p.write, p.read = func(w *writer, v reflect.Value) { w.signed(v.Int()) }, func(r *reader, v reflect.Value) { v.SetInt(r.signed()) }
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		p.write, p.read = func(w *writer, v reflect.Value) { w.number(v.Uint()) }, func(r *reader, v reflect.Value) { v.SetUint(r.number()) }
	case reflect.Float32, reflect.Float64:
		p.write = func(w *writer, v reflect.Value) { w.number(math.Float64bits(v.Float())) }
		p.read = func(r *reader, v reflect.Value) { v.SetFloat(math.Float64frombits(r.number())) }
	case reflect.Pointer:
		all.pointer(p)
	case reflect.Slice:
		all.slice(p)
	case reflect.Map:
		all.table(p)
	case reflect.Struct:
		all.fields(p)
	default:
		p.write = func(w *writer, _ reflect.Value) { w.failed = true }
	}
}

func writeBool(w *writer, v reflect.Value) {
	n := uint64(0)
	if v.Bool() {
		n = 1
	}
	w.number(n)
}

func writeTime(w *writer, v reflect.Value) {
	t := v.Interface().(time.Time)
	w.signed(t.Unix())
	n := uint64(t.Nanosecond()) << 1 //nolint:gosec // it is below 1e9
	if t.Location() == time.UTC {
		n |= 1
	}
	w.number(n)
}

func readTime(r *reader, v reflect.Value) {
	seconds, n := r.signed(), r.number()
	t := time.Unix(seconds, int64(n>>1)) //nolint:gosec // it is below 1e9
	if n&1 == 1 {
		t = t.UTC()
	}
	*v.Addr().Interface().(*time.Time) = t
}

func writeAmount(w *writer, v reflect.Value) {
	q := v.Interface().(resource.Quantity)
	s := q.String()
	place, known := w.amounts.find(s, func() *resource.Quantity { return &q })
	if known {
		w.number(place<<1 | 1)
		return
	}
	w.number(0)
	w.text(s)
}

func (r *reader) amount() *resource.Quantity {
	if n := r.number(); n&1 == 1 {
		return r.amounts.at(n >> 1)
	}
	q := resource.MustParse(r.text()) // an amount has written it
	return &q
}

// amounts by name: very many objects have the same, and nobody changes them.
func (all planner) amounts(p *plan) {
	inside := &plan{of: p.of}
	all.of(p.of.Key())
	all.of(p.of.Elem())
	all.table(inside)
	p.write = func(w *writer, v reflect.Value) {
		content := writer{codec: w.codec}
		inside.write(&content, v)
		place, known := w.lists.find(p.of.String()+string(content.data), func() reflect.Value { return v })
		if known {
			w.number(place<<1 | 1)
			return
		}
		w.number(0)
		w.data, w.failed = append(w.data, content.data...), w.failed || content.failed
	}
	p.read = func(r *reader, v reflect.Value) {
		if n := r.number(); n&1 == 1 {
			v.Set(r.lists.at(n >> 1))
			return
		}
		inside.read(r, v)
	}
}

func (all planner) pointer(p *plan) {
	to := all.of(p.of.Elem())
	p.write = func(w *writer, v reflect.Value) {
		if v.IsNil() { // in a list; a field of nothing is not written
			w.failed = true
			return
		}
		to.write(w, v.Elem())
	}
	p.read = func(r *reader, v reflect.Value) {
		v.Set(reflect.New(to.of))
		to.read(r, v.Elem())
	}
}

func (all planner) slice(p *plan) {
	of := all.of(p.of.Elem())
	p.write = func(w *writer, v reflect.Value) {
		w.number(uint64(v.Len())) //nolint:gosec // no length is negative
		for i := range v.Len() {
			of.write(w, v.Index(i))
		}
	}
	p.read = func(r *reader, v reflect.Value) {
		n := int(r.number()) //nolint:gosec // it was a length
		v.Set(reflect.MakeSlice(p.of, n, n))
		for i := range n {
			of.read(r, v.Index(i))
		}
	}
}

// table is a map, in an order so that the same is written alike.
func (all planner) table(p *plan) {
	key, value := all.of(p.of.Key()), all.of(p.of.Elem())
	p.write = func(w *writer, v reflect.Value) {
		keys := v.MapKeys()
		if p.of.Key().Kind() == reflect.String {
			slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(a.String(), b.String()) })
		}
		w.number(uint64(len(keys)))
		for _, k := range keys {
			key.write(w, k)
			value.write(w, v.MapIndex(k))
		}
	}
	p.read = func(r *reader, v reflect.Value) {
		n := int(r.number()) //nolint:gosec // it was a length
		v.Set(reflect.MakeMapWithSize(p.of, n))
		for range n {
			k, one := reflect.New(key.of).Elem(), reflect.New(value.of).Elem()
			key.read(r, k)
			value.read(r, one)
			v.SetMapIndex(k, one)
		}
	}
}

// fields of a struct that say something, each after its number; 0 ends them.
func (all planner) fields(p *plan) {
	parts := make([]*plan, p.of.NumField())
	for i := range parts {
		if f := p.of.Field(i); f.IsExported() {
			parts[i] = all.of(f.Type)
		}
	}
	p.write = func(w *writer, v reflect.Value) {
		for i, part := range parts {
			switch f := v.Field(i); {
			case f.IsZero():
			case part == nil:
				w.failed = true
			default:
				w.number(uint64(i) + 1) //nolint:gosec // no index is negative
				part.write(w, f)
			}
		}
		w.number(0)
	}
	p.parts, p.read = parts, func(r *reader, v reflect.Value) { p.readFields(r, v, len(parts)) }
}

// readFields reads the first so many fields of a struct.
func (p *plan) readFields(r *reader, v reflect.Value, first int) {
	for n := int(r.number()); n > 0 && n <= first; n = int(r.number()) { //nolint:gosec // it was an index
		p.parts[n-1].read(r, v.Field(n-1))
	}
}
