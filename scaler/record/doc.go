// Package record builds ScalingRecords, computes their status as decisions take effect, and selects the expired ones.
// It does no I/O; scaler/internal/history stores the records.
package record
