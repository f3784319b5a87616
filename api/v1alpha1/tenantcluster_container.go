package v1alpha1

// EnvVar is an environment variable of a component's container.
//
// +kubebuilder:validation:XValidation:rule="self.name != 'GOMAXPROCS' || self.value.matches('^[1-9][0-9]*$')",message="GOMAXPROCS must be a whole number of cores, such as 4"
// +kubebuilder:validation:XValidation:rule="self.name != 'GOGC' || self.value.matches('^([0-9]+|off)$')",message="GOGC must be a percentage without a sign, such as 100, or off"
type EnvVar struct {
	// Name is the name of the variable. GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER and names that start with ETCD_ or
	// LD_ are reserved.
	//
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z_][A-Za-z0-9_]*$')",message="must be a variable name of letters, digits and underscores, such as HTTPS_PROXY"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^(GOMEMLIMIT|PATH|POD_NAME|INITIAL_CLUSTER|ETCD_.*|LD_.*)$')",message="GOMEMLIMIT, PATH, POD_NAME, INITIAL_CLUSTER, ETCD_* and LD_* are reserved; etcd's settings belong in extraArgs"
	Name string `json:"name"`
	// Value is the literal value. References such as $(NAME) are not expanded.
	//
	// +kubebuilder:validation:MaxLength=4096
	Value string `json:"value"`
}

// ContainerProbes overrides the timing of the kubelet's probes.
type ContainerProbes struct {
	// Startup runs until the container has started.
	//
	// +optional
	Startup ProbeTiming `json:"startup,omitzero"`
	// Liveness restarts a container that hangs.
	//
	// +optional
	Liveness ProbeTiming `json:"liveness,omitzero"`
	// Readiness takes a failing pod out of its Service.
	//
	// +optional
	Readiness ProbeTiming `json:"readiness,omitzero"`
}

// ProbeTiming is the timing of one probe. A field that is unset keeps its default.
type ProbeTiming struct {
	// PeriodSeconds is the time between two probes.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=120
	PeriodSeconds int32 `json:"periodSeconds,omitempty"`
	// TimeoutSeconds is how long a probe may take.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=120
	TimeoutSeconds int32 `json:"timeoutSeconds,omitempty"`
	// FailureThreshold is how many probes in a row must fail.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=86400
	FailureThreshold int32 `json:"failureThreshold,omitempty"`
}
