apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: flux-system
resources:
- metapilot.yaml
generatorOptions:
  disableNameSuffixHash: true # regions refer to these ConfigMaps by name
  labels: {reconcile.fluxcd.io/watch: Enabled} # Flux reconciles the releases when one changes
configMapGenerator:
- {name: product-general, files: [values.yaml=products/general.yaml]}
- {name: product-analytics, files: [values.yaml=products/analytics.yaml]}
- {name: version-1.35, files: [values.yaml=versions/1.35.yaml]}
- {name: version-1.36, files: [values.yaml=versions/1.36.yaml]}
- {name: environment-staging, files: [values.yaml=environments/staging.yaml]}
- {name: environment-production, files: [values.yaml=environments/production.yaml]}
