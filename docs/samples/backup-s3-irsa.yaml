# Backups to AWS S3 from EKS without a key: the role trusts system:serviceaccount:default:bao-backup-serviceaccount.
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
      roleArn: arn:aws:iam::123456789012:role/openbao-backup
