package scaler

import "time"

func (r *Reconciler) SetCheckPeriod(d time.Duration) { r.checkPeriod = d }
