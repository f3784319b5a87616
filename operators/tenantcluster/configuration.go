package tenantcluster

func (r *Reconciler) configurationFeature() feature { return feature{} }
