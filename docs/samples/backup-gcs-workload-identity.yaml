# Backups to Google Cloud Storage from GKE without a key: the service account lets default/bao-backup-serviceaccount act for it.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    serviceAccountAnnotations: { iam.gke.io/gcp-service-account: backup@my-project.iam.gserviceaccount.com }
    target:
      provider: gcs
      bucket: openbao-backups
