package tenantcluster

func (r *Reconciler) rotationFeature() feature { return feature{} }
