// Package plan decides the size of one component. The estimators propose amounts, the largest proposal for each
// resource becomes a draft, and the guards pass, reduce or block each draft.
//
// It does no I/O and keeps no state: the history of a component is part of model.Observed.
package plan
