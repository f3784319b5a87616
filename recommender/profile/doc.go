// Package profile has the recommender's controllers. WorkloadReconciler creates a WorkloadProfile for each selected
// workload. Recommender samples usage, and writes each profile's status and checkpoint.
//
// Neither modifies a workload. While a workload is missing, its recommendations are frozen and its history is kept.
package profile
