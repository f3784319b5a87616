package tenantcluster

func (r *Reconciler) networkPolicyFeature() feature { return feature{} }
