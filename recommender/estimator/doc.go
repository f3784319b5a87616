// Package estimator computes recommendations from a container's usage history. It does no I/O and reads no clock.
//
// The default algorithm is auto. For memory, it backtests the algorithms in All and follows the best. For CPU, it
// calibrates a margin to the target exceedance. Limit then applies the OOM floor, bounds and rounding.
//
// To add an algorithm, write it in its own file, list it in All and increase model.Candidates. Checkpoints store that
// many scores, so this needs a new checkpoint format. contract_test.go covers every entry of All.
package estimator
