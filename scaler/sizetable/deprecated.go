package sizetable

// This file keeps the names that earlier releases exported.

// Deprecated: use MaxScale.
type Most = MaxScale
