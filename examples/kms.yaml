# A tenant whose Secrets are encrypted with a key in a KMS. The arguments depend on your plugin: docs/guides/kms.md
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: sealed}
spec:
  version: v1.36.3
  encryption:
    kms: {component: kms-1}
  extraComponents:
  - name: kms-1
    sidecar: true
    image: registry.example.org/kms-plugin:v1
    args: [--listen=/run/metapilot/kms-1.sock, --config=/etc/kms/config]
    files:
    - {path: /etc/kms/config, secret: {name: kms, key: config}}
