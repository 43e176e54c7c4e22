apiVersion: v2
name: openbao-operator
description: OpenBao on Kubernetes with verified backups and rehearsed restores
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: '>=1.30.0-0'
keywords: [openbao, vault, secrets, backup, restore, operator]
# Those of OpenBao itself. `make release` replaces both by the address of the repository that it runs in.
home: https://openbao.org
sources: [https://github.com/openbao/openbao]
# `make docs` writes the versions above, and the lists of images and CRDs below.
annotations:
  artifacthub.io/category: security
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: 'true'
  artifacthub.io/operatorCapabilities: Full Lifecycle
  artifacthub.io/images: |
    - name: openbao-operator
      image: localhost/openbao/openbao-operator:v0.7.0
    - name: backup-executor
      image: localhost/openbao/backup-executor:v0.7.0
    - name: openbao
      image: openbao/openbao:2.7.4
  artifacthub.io/crds: |
    - kind: OpenBaoCluster
      version: v1alpha1
      name: openbaoclusters.openbao.org
      displayName: OpenBaoCluster
      description: An OpenBao cluster with verified backups.
    - kind: OpenBaoRestore
      version: v1alpha1
      name: openbaorestores.openbao.org
      displayName: OpenBaoRestore
      description: Restores a backup into an OpenBaoCluster, once.
    - kind: OpenBaoTenant
      version: v1alpha1
      name: openbaotenants.openbao.org
      displayName: OpenBaoTenant
      description: Allows OpenBaoClusters in a namespace.
