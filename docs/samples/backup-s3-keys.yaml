# Backups to AWS S3 with an access key.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    target:
      bucket: openbao-backups
      region: eu-central-1
      credentialsSecretRef: { name: s3-credentials }
---
apiVersion: v1
kind: Secret
metadata:
  name: s3-credentials
stringData:
  accessKeyId: AKIA…
  secretAccessKey: …
  # sessionToken: … belongs to temporary keys.
