# Sharded Prometheus with one query endpoint, which the workload-recommender, the dashboards and the alerts use.
# Create the token, then add `components: [monitoring]` to base/kustomization.yaml:
#   kubectl create secret generic kvass --namespace metapilot-system --from-literal=token=$(openssl rand -hex 32)
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- prometheus.yaml
patches:
- path: metapilot.yaml
