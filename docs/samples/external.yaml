# Backups of an existing OpenBao: here one installed by the official Helm chart, with release and namespace `openbao`.
# Until the policy and the role exist, the message of the condition BackupReady has the commands that create them.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: openbao-backups
  namespace: openbao
spec:
  external:
    addresses: ['http://openbao-internal:8200'] # with https: and caSecretRef for a private CA
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    rehearsal: { schedule: '0 5 * * 0' }
    authPath: kubernetes
    jwtAuthRole: backup
    target:
      bucket: openbao-backups
      region: eu-central-1
      credentialsSecretRef: { name: s3-credentials }
