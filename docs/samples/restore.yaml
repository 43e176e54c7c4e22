# Restores the latest backup of the cluster `bao` in the store of test-store.yaml into a new cluster, `copy`. It needs the seal key
# of `bao` as the Secret copy-unseal-key.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: copy
spec:
  replicas: 1
  network: { isolated: true } # or the copy revokes credentials that applications use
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
      credentialsSecretRef: { name: s3 }
