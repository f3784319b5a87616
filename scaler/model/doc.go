// Package model defines the inputs and outputs of a scaling decision: Observed, Policy and Plan.
//
// CPU is in millicores and memory in bytes, and zero means unset. Every field named Says is a message for users. Every
// string field named Unknown holds the reason why data is missing, and is empty if it is available.
package model
