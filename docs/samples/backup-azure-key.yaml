# Backups to Azure Blob Storage with a key of the storage account.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    target:
      provider: azure
      bucket: openbao-backups
      azure: { storageAccount: mystorageaccount }
      credentialsSecretRef: { name: azure-credentials }
---
apiVersion: v1
kind: Secret
metadata:
  name: azure-credentials
stringData:
  accountKey: …
  # In place of it: connectionString, sasToken, or tenantId, clientId and clientSecret of a service principal.
