# Configuration of crd-ref-docs. hack/codegen/apisplit splits its output into docs/reference/api.md and a page per kind.
processor:
  ignoreTypes: ["List$"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.36"
