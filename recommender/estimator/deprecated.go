package estimator

// This file keeps the names that earlier releases exported.

// Deprecated: use BoundedRecommendation.
type Limited = BoundedRecommendation
