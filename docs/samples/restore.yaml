# Restores the latest backup of the cluster `bao` from quickstart.yaml into a new cluster, `copy`. It needs the seal key of `bao`
# as the Secret copy-unseal-key.
#
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: copy
spec:
  replicas: 1
  # A copy of a cluster that applications use revokes their credentials, unless it is isolated.
  # network: { isolated: true }
---
apiVersion: openbao.org/v1alpha1
kind: OpenBaoRestore
metadata:
  name: copy
spec:
  cluster: copy
  source:
    cluster: bao
    target:
      endpoint: http://seaweedfs:8333
      bucket: openbao-backups
      usePathStyle: true
      credentialsSecretRef: { name: seaweedfs }
