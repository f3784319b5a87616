package tenantcluster

func (r *Reconciler) hibernationFeature() feature { return feature{} }
