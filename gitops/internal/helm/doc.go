// Package helm renders charts deterministically, and traces errors to the values that cause them.
package helm
