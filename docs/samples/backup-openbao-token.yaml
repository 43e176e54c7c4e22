# Backups that log in to OpenBao with a periodic token, which every backup renews: for clusters without the JWT auth method.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    tokenSecretRef: { name: backup-token }
    target:
      bucket: openbao-backups
      region: eu-central-1
      credentialsSecretRef: { name: s3-credentials }
  selfInit:
    requests:
      # A login for administrators: there is no root token.
      - name: users
        operation: update
        path: sys/auth/userpass
        authMethod: { type: userpass }
      - name: admin-policy
        operation: update
        path: sys/policies/acl/admin
        policy:
          policy: path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }
      - name: admin
        operation: update
        path: auth/userpass/users/admin
        data: { password: …, token_policies: [admin] }
      - name: backup-policy
        operation: update
        path: sys/policies/acl/backup
        policy:
          policy: path "sys/storage/raft/snapshot" { capabilities = ["read"] }
---
apiVersion: v1
kind: Secret
metadata:
  name: backup-token
stringData:
  # Log in, paste the token from `bao token create -orphan -policy=backup -period=168h` here, and apply this Secret again.
  token: …
---
apiVersion: v1
kind: Secret
metadata:
  name: s3-credentials
stringData:
  accessKeyId: AKIA…
  secretAccessKey: …
