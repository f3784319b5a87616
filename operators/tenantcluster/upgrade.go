package tenantcluster

func (r *Reconciler) upgradeFeature() feature { return feature{} }
