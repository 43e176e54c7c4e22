# A cluster that brings its own logins, for the namespace default. With selfInit or a login in backup, the operator creates none.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '0 3 * * *'
    retention: { maxCount: 30, keep: { monthly: 12 } }
    jwtAuthRole: backup
    target:
      bucket: openbao-backups
      region: eu-central-1
      credentialsSecretRef: { name: s3 }
  selfInit:
    requests:
      # Backups log in with a token of their ServiceAccount. The placeholder stays: the operator fills in the keys.
      - name: jwt
        operation: update
        path: sys/auth/jwt
        authMethod: { type: jwt }
      - name: jwt-keys
        operation: update
        path: auth/jwt/config
        data:
          bound_issuer: https://kubernetes.default.svc
          jwt_validation_pubkeys: [<K8S_JWT_PUBLIC_KEY>]
      - name: backup-policy
        operation: update
        path: sys/policies/acl/backup
        policy:
          policy: path "sys/storage/raft/snapshot" { capabilities = ["read"] }
      - name: backup-role
        operation: update
        path: auth/jwt/role/backup
        data:
          role_type: jwt
          user_claim: sub
          bound_audiences: [openbao-internal]
          bound_subject: system:serviceaccount:default:bao-backup-serviceaccount
          token_policies: [backup]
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
