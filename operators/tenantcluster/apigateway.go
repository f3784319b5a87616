package tenantcluster

func (r *Reconciler) apiGatewayFeature() feature { return feature{} }
