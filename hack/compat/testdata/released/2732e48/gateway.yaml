data:
  config.json: '{"presets":["Events"],"classes":[{"name":"slow","qps":5,"burst":10,"maxInFlight":2,"maxWait":"3s"}],"rules":[{"name":"lists","class":"slow","priority":7,"prefixes":["/registry/pods/"],"operations":["Range"],"keysScannedAbove":100}],"quota":"2Gi","version":1798608327093,"endpoints":["https://source-0.source.default.svc:2379"],"routing":{"backends":[{"name":"to-events","endpoints":["https://events-0.events.default.svc:2379"],"ownCredentials":true},{"name":"to-next","endpoints":["https://next-0.next.default.svc:2379"],"ownCredentials":true}],"routes":[{"prefix":"/registry/events/","backend":"to-events","minRevision":1200}],"fences":[{"id":"cutover","prefix":"/registry/pods/","deadline":"2026-03-02T00:00:00Z","committed":true,"pauseReads":true}]}}'
  spec.json: '{"presets":["Events"],"classes":[{"name":"slow","qps":5,"burst":10,"maxInFlight":2,"maxWait":"3s"}],"rules":[{"name":"lists","class":"slow","priority":7,"prefixes":["/registry/pods/"],"operations":["Range"],"keysScannedAbove":100}],"quota":"2Gi","replicas":2}'
metadata:
  annotations:
    metapilot.io/etcd-cluster-uid: 6ff8f454-de72-490c-9d60-b819631a8f0b
  labels:
    app.kubernetes.io/name: etcd-gateway
    metapilot.io/etcd-cluster: source
  name: source-gateway
  namespace: default
