package tenantcluster

func (r *Reconciler) workersFeature() feature { return feature{} }
