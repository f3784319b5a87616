package main

// Registers every service discovery of Prometheus. The cloud SDKs take most of the build time; Prometheus's build tag
// remove_all_sd omits them, and enable_<name>_sd adds one back. The providers that package discovery imports remain.
import _ "github.com/prometheus/prometheus/plugins"
