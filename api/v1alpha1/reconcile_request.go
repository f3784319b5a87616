package v1alpha1

// GetLastHandledReconcileRequest returns status.lastHandledReconcileAt.
func (s *ClusterScaler) GetLastHandledReconcileRequest() string {
	return s.Status.LastHandledReconcileAt
}

// SetLastHandledReconcileRequest sets status.lastHandledReconcileAt.
func (s *ClusterScaler) SetLastHandledReconcileRequest(v string) { s.Status.LastHandledReconcileAt = v }

// GetLastHandledReconcileRequest returns status.lastHandledReconcileAt.
func (p *ScalingPolicy) GetLastHandledReconcileRequest() string {
	return p.Status.LastHandledReconcileAt
}

// SetLastHandledReconcileRequest sets status.lastHandledReconcileAt.
func (p *ScalingPolicy) SetLastHandledReconcileRequest(v string) { p.Status.LastHandledReconcileAt = v }

// GetLastHandledReconcileRequest returns status.lastHandledReconcileAt.
func (t *TenantCluster) GetLastHandledReconcileRequest() string {
	return t.Status.LastHandledReconcileAt
}

// SetLastHandledReconcileRequest sets status.lastHandledReconcileAt.
func (t *TenantCluster) SetLastHandledReconcileRequest(v string) { t.Status.LastHandledReconcileAt = v }

// GetLastHandledReconcileRequest returns status.lastHandledReconcileAt.
func (p *WorkloadProfile) GetLastHandledReconcileRequest() string {
	return p.Status.LastHandledReconcileAt
}

// SetLastHandledReconcileRequest sets status.lastHandledReconcileAt.
func (p *WorkloadProfile) SetLastHandledReconcileRequest(v string) {
	p.Status.LastHandledReconcileAt = v
}
