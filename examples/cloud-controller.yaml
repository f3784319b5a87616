# A tenant with an external cloud controller manager, whose credentials the tenant cannot read.
# First create the Secret and the ConfigMap: docs/guides/extra-components.md
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: cloudy}
spec:
  version: v1.36.3
  expose: {type: LoadBalancer}
  controllerManager:
    extraArgs: [{name: cloud-provider, value: external}]
  extraComponents:
  - name: cloud-controller
    image: registry.example.org/cloud-controller-manager:v1.36.0
    args:
    - --cloud-provider=example
    - --cloud-config=/etc/cloud/cloud.conf
    - --kubeconfig=$(KUBECONFIG)
    kubeconfig: true
    files:
    - {path: /etc/cloud/cloud.conf, secret: {name: cloud, key: cloud.conf}}
    healthCheck: {port: 10258, scheme: HTTPS}
  workers:
    addons:
    - {name: cloud-controller-rbac, configMap: cloud-controller-rbac}
