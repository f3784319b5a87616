apiVersion: v2
name: region
description: The TenantClusters, ClusterScalers and ScalingPolicies of one product in one region
type: application
version: 0.3.0
appVersion: 0.3.0
home: https://github.com/metapilot/metapilot
sources: [https://github.com/metapilot/metapilot]
