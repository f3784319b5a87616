# Configuration of crd-ref-docs, which generates docs/reference/api.md.
processor:
  ignoreTypes: ["List$"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.36"
