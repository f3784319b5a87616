// Package snapshot writes down what decisions of a fleet rested on, in one file that can be replayed elsewhere, and reads such files.
//
// It owns the format (docs/reference/snapshot.md) and what is in it: numbers, times, and the names and labels that policies go by. Each of them is copied by
// name; no object is. So what people or programs have written into annotations, variables, arguments or reasons never gets there.
package snapshot
