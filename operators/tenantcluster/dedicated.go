package tenantcluster

func (r *Reconciler) dedicatedEtcdFeature() feature { return feature{} }
