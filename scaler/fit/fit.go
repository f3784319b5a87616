// Package fit trains a linear model that predicts a component's resource need from the scale of its tenant's cluster,
// and estimates the model's error by cross-validation.
package fit

import (
	"math"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// Tenant is one training sample: a cluster's scale and the observed need of its component.
type Tenant struct {
	Scale model.Scale
	Need  int64
}

// Model is a linear model with non-negative weights.
type Model struct {
	Tenants int   // size of the training set
	Error   int64 // 90th percentile of the cross-validated error, in percent

	weights vector
}

// vector has one value per feature: a constant, nodes, pods, objects, database MiB and requests per second.
type vector [6]float64

func features(s *model.Scale) vector {
	return vector{1, float64(s.Nodes), float64(s.Pods), float64(s.Objects), float64(s.Bytes) / (1 << 20), float64(s.Requests)}
}

const (
	// Least is the minimum size of the training set: five samples per feature.
	Least = 30
	folds = 10
)

// Of trains a model on the given tenants. It returns false if there are too few samples.
func Of(tenants []Tenant) (Model, bool) {
	tenants = slices.DeleteFunc(slices.Clone(tenants), func(t Tenant) bool { return t.Need <= 0 })
	if len(tenants) < Least {
		return Model{}, false
	}
	return Model{Tenants: len(tenants), Error: crossValidate(tenants), weights: solve(tenants)}, true
}

// Need predicts the need of a tenant of the given scale.
func (m *Model) Need(s *model.Scale) int64 {
	need := 0.0
	for i, x := range features(s) {
		need += m.weights[i] * x
	}
	return int64(need)
}

// crossValidate returns the 90th percentile of the relative error in a k-fold cross-validation, in percent.
func crossValidate(tenants []Tenant) int64 {
	errors := make([]float64, 0, len(tenants))
	for fold := range folds {
		var training, heldOut []Tenant
		for i, t := range tenants {
			if i%folds == fold {
				heldOut = append(heldOut, t)
			} else {
				training = append(training, t)
			}
		}
		m := Model{weights: solve(training)}
		for i := range heldOut {
			errors = append(errors, math.Abs(float64(m.Need(&heldOut[i].Scale)-heldOut[i].Need))/float64(heldOut[i].Need))
		}
	}
	slices.Sort(errors)
	return int64(math.Round(100 * errors[(len(errors)*9+9)/10-1]))
}

const (
	rounds  = 8   // rounds of reweighting the samples
	sweeps  = 200 // passes of coordinate descent in each round
	epsilon = 1e-9
	// huberConstant gives 95% of the efficiency of least squares if there are no outliers.
	huberConstant = 1.345
)

// solve minimizes the Huber loss of the relative errors, by iteratively reweighted non-negative least squares.
func solve(tenants []Tenant) vector {
	rows, scale := normalized(tenants)
	var w vector
	sampleWeights := slices.Repeat([]float64{1}, len(rows))
	for range rounds {
		w = coordinateDescent(rows, sampleWeights, w)
		reweight(rows, w, sampleWeights)
	}
	for i := range w {
		w[i] /= scale[i]
	}
	return w
}

// row is a sample's features divided by its need, so that errors are relative: a perfect model has row · w = 1.
type row vector

// normalized returns the rows with each feature divided by its mean, and those means.
func normalized(tenants []Tenant) (rows []row, scale vector) {
	for i := range tenants {
		for j, x := range features(&tenants[i].Scale) {
			scale[j] += x / float64(tenants[i].Need) / float64(len(tenants))
		}
	}
	rows = make([]row, len(tenants))
	for i := range tenants {
		for j, x := range features(&tenants[i].Scale) {
			if scale[j] == 0 {
				scale[j] = 1 // the feature is zero in all samples
			}
			rows[i][j] = x / float64(tenants[i].Need) / scale[j]
		}
	}
	return rows, scale
}

func (r *row) residual(w vector) float64 {
	e := -1.0
	for j := range w {
		e += r[j] * w[j]
	}
	return e
}

// coordinateDescent solves the weighted least-squares problem for non-negative weights, starting from w.
func coordinateDescent(rows []row, sampleWeights []float64, w vector) vector {
	gram, right := normalEquations(rows, sampleWeights)
	for range sweeps {
		moved := 0.0
		for j := range w {
			if gram[j][j] == 0 {
				continue
			}
			slope := -right[j]
			for k := range w {
				slope += gram[j][k] * w[k]
			}
			next := max(0, w[j]-slope/gram[j][j])
			moved, w[j] = max(moved, math.Abs(next-w[j])), next
		}
		if moved < epsilon {
			break
		}
	}
	return w
}

// normalEquations returns the Gram matrix and the right-hand side of the weighted least-squares problem.
func normalEquations(rows []row, sampleWeights []float64) (gram [len(vector{})]vector, right vector) {
	for i := range rows {
		for j, x := range rows[i] {
			right[j] += sampleWeights[i] * x
			for k, y := range rows[i] {
				gram[j][k] += sampleWeights[i] * x * y
			}
		}
	}
	return gram, right
}

// reweight gives outliers a lower weight.
func reweight(rows []row, w vector, sampleWeights []float64) {
	residuals := make([]float64, len(rows))
	for i := range rows {
		residuals[i] = math.Abs(rows[i].residual(w))
	}
	sorted := slices.Sorted(slices.Values(residuals))
	sigma := sorted[len(sorted)/2] / 0.6745 // a robust estimate of the standard deviation
	for i := range sampleWeights {
		sampleWeights[i] = 1
		if cutoff := huberConstant * sigma; residuals[i] > cutoff && residuals[i] > epsilon {
			sampleWeights[i] = max(cutoff, epsilon) / residuals[i]
		}
	}
}
