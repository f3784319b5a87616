// Package helm renders charts deterministically, and traces mistakes to the values that cause them.
package helm
