// Package argocd renders what Argo CD Applications and ApplicationSets apply, or else finds the files they would read.
package argocd
