apiVersion: v2
name: metapilot-crds
description: Metapilot's CRDs. They and their custom resources are kept when the release is uninstalled
type: application
version: 0.3.0
appVersion: 0.3.0
home: https://github.com/metapilot/metapilot
sources: [https://github.com/metapilot/metapilot]
