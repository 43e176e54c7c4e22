apiVersion: v2
name: openbao-operator
description: OpenBao on Kubernetes with proven backups and rehearsed restores
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: '>=1.30.0-0'
keywords: [openbao, vault, secrets, backup, restore, operator]
