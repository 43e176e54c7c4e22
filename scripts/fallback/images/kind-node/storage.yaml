# As in the published node image, a claim is bound once a pod wants it. A pod can miss a binding that came before it,
# and then waits five minutes.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations:
    storageclass.kubernetes.io/is-default-class: 'true'
provisioner: kind-node/folder
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
# Each node provisions its own volumes, with the identity of its kubelet.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: volume-provisioner
roleRef:
  { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'system:persistent-volume-provisioner' }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:nodes' }
