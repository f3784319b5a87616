// Package private lets a struct of a public package carry data between this module's packages without exporting it.
package private

// Field holds the data. Embed it under an unexported alias.
type Field[T any] struct{ value T }

func (f *Field[T]) pointer() *T { return &f.value }

// Of returns the data of a struct that embeds a [Field].
func Of[T any](holder interface{ pointer() *T }) *T { return holder.pointer() }
