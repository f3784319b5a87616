// Package calendar evaluates recurring maintenance windows and change freezes. It parses each schedule once, and
// recomputes its state only when the window opens or closes.
package calendar
