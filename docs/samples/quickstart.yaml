# Three members of OpenBao with a backup now and every night. The Secret s3 has the accessKeyId and secretAccessKey of the bucket.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata: { name: bao }
spec:
  backup:
    schedule: '0 3 * * *'
    target: { bucket: openbao-backups, region: eu-central-1, credentialsSecretRef: { name: s3 } }
