labels: {environment: production}
defaults:
  production: true # high availability, encryption, isolation, inspections and restore drills
  backup: {enabled: false} # each region enables it with its own bucket; metapilot doctor lists tenants without one
autopilot:
  mode: {up: Auto} # down follows savings.enabled in ../metapilot.yaml
policies:
  nights:
    maintenance:
    - {schedule: "0 2 * * *", duration: 3h}
