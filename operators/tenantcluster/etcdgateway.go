package tenantcluster

func (r *Reconciler) etcdGatewayFeature() feature { return feature{} }
