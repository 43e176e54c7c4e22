# A cluster that is thrown away needs no durable etcd, and one control plane needs no elections. Both cost processor time that tests lack.
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
kubeadmConfigPatches:
  - |
    apiVersion: kubeadm.k8s.io/v1beta3
    kind: ClusterConfiguration
    etcd:
      local:
        extraArgs: { unsafe-no-fsync: 'true' }
    controllerManager:
      extraArgs: { leader-elect: 'false' }
    scheduler:
      extraArgs: { leader-elect: 'false' }
