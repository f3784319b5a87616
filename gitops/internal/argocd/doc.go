// Package argocd renders what Applications and ApplicationSets apply, and finds what they would read if it cannot.
package argocd
