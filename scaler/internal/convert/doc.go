// Package convert translates between the API types in api/v1alpha1 and the decision model in scaler/model.
//
// It is pure. A function named XToAPI has its inverse in XFromAPI wherever a value is read back.
package convert
