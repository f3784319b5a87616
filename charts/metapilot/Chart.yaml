apiVersion: v2
name: metapilot
description: Runs tenant Kubernetes control planes as pods and autoscales them
type: application
version: 0.3.0
appVersion: 0.3.0
home: https://github.com/metapilot/metapilot
sources: [https://github.com/metapilot/metapilot]
