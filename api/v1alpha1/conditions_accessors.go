package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// GetConditions returns the status conditions.
func (s *ClusterScaler) GetConditions() []metav1.Condition { return s.Status.Conditions }

// SetConditions replaces the status conditions.
func (s *ClusterScaler) SetConditions(c []metav1.Condition) { s.Status.Conditions = c }

// GetConditions returns the status conditions.
func (p *ScalingPolicy) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the status conditions.
func (p *ScalingPolicy) SetConditions(c []metav1.Condition) { p.Status.Conditions = c }

// GetConditions returns the status conditions.
func (p *WorkloadProfile) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the status conditions.
func (p *WorkloadProfile) SetConditions(c []metav1.Condition) { p.Status.Conditions = c }
