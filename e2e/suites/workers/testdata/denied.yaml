apiVersion: v1
kind: ConfigMap
metadata: {name: denied, namespace: default, labels: {denied: "true"}}
