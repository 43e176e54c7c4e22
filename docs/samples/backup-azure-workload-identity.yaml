# Backups to Azure Blob Storage from AKS without a key: the identity has a federated credential for
# system:serviceaccount:default:bao-backup-serviceaccount.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    serviceAccountAnnotations: { azure.workload.identity/client-id: 00000000-0000-0000-0000-000000000000 }
    podLabels: { azure.workload.identity/use: 'true' }
    target:
      provider: azure
      bucket: openbao-backups
      azure: { storageAccount: mystorageaccount }
