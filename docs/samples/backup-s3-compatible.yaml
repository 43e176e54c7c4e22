# Backups to MinIO, Ceph and others that speak S3, here with a certificate of a private CA.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    target:
      endpoint: https://minio.example.com
      usePathStyle: true
      bucket: openbao-backups
      credentialsSecretRef: { name: s3-credentials }
---
apiVersion: v1
kind: Secret
metadata:
  name: s3-credentials
stringData:
  accessKeyId: …
  secretAccessKey: …
  caCert: |
    -----BEGIN CERTIFICATE-----
    …
    -----END CERTIFICATE-----
