// Package kustomize builds kustomizations without network access and without running programs.
package kustomize
