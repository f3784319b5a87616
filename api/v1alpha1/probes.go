package v1alpha1

// Names of the objects that the cluster-scaler's probe uses. The master-operator creates them.
const (
	// ProbesSecret is the Secret in the control plane's namespace that holds the client certificate of ProbesUser.
	ProbesSecret = "cluster-scaler-probes"
	// ProbesUser is the tenant user that may list and watch ConfigMaps in ProbesNamespace, and create one as a dry run.
	ProbesUser = "metapilot:cluster-scaler-probes"
	// ProbesNamespace is the namespace in the tenant that probe requests address.
	ProbesNamespace = "metapilot-probe"
)
