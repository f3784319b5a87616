# Encrypted backups of the tenant "shop". Create both Secrets first: see docs/guides/back-up-and-restore.md.
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: shop}
spec:
  clusterRef: {name: shop}
  storage:
    s3: {bucket: etcd-backups, endpoint: "https://s3.example.org", secretRef: {name: backup-s3}}
    encryptionSecretRef: {name: backup-key}
