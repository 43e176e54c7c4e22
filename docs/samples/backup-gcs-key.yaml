# Backups to Google Cloud Storage with the key of a service account.
# They need egress to storage.googleapis.com and oauth2.googleapis.com.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    target:
      provider: gcs
      bucket: openbao-backups
      credentialsSecretRef: { name: gcs-credentials }
---
apiVersion: v1
kind: Secret
metadata:
  name: gcs-credentials
stringData:
  # The file that `gcloud iam service-accounts keys create` makes, as it is.
  credentials.json: |
    { "type": "service_account" }
