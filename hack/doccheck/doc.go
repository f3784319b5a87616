// Package doccheck tests that the manual is consistent: links and anchors resolve, pages that source files name exist,
// the index is complete, and every condition reason, guard, estimator, label, annotation and finalizer is documented.
package doccheck
