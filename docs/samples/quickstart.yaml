# Three members of OpenBao with a backup every minute, and SeaweedFS as their S3 store. For tests only: this file contains keys and
# passwords, and the store loses its data when its pod ends. In another namespace than `default`, change bound_subject.
apiVersion: openbao.org/v1alpha1
kind: OpenBaoCluster
metadata:
  name: bao
spec:
  backup:
    schedule: '* * * * *'
    jwtAuthRole: backup
    retention: { maxCount: 5 }
    target:
      endpoint: http://seaweedfs:8333
      bucket: openbao-backups
      usePathStyle: true
      credentialsSecretRef: { name: seaweedfs }
  selfInit:
    requests:
      # Backups log in with a token of their ServiceAccount. The operator fills in the keys that such tokens are signed with.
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
      # A user, and a secret to find again.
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
        data: { password: only-for-trying, token_policies: [admin] }
      - name: secrets
        operation: update
        path: sys/mounts/secret
        secretEngine: { type: kv }
      - name: greeting
        operation: update
        path: secret/greeting
        data: { value: hello from the backup }
---
apiVersion: v1
kind: Secret
metadata:
  name: seaweedfs
stringData: { accessKeyId: only-for-trying, secretAccessKey: only-for-trying }
---
apiVersion: v1
kind: Service
metadata:
  name: seaweedfs
spec:
  selector: { app: seaweedfs }
  ports: [{ port: 8333 }]
---
apiVersion: v1
kind: Pod
metadata:
  name: seaweedfs
  labels: { app: seaweedfs }
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    fsGroup: 1000
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: seaweedfs
      image: chrislusf/seaweedfs:4.18
      command: [weed, server, -dir=/data, -volume.max=100, -master.telemetry=false]
      # Only the S3 gateway checks credentials, so the other servers listen on loopback.
      args: [-ip=127.0.0.1, -s3, -s3.ip.bind=0.0.0.0, -s3.port.iceberg=0]
      env:
        - name: AWS_ACCESS_KEY_ID
          valueFrom: { secretKeyRef: { name: seaweedfs, key: accessKeyId } }
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom: { secretKeyRef: { name: seaweedfs, key: secretAccessKey } }
      lifecycle:
        postStart:
          exec:
            command:
              - sh
              - -c
              - until echo s3.bucket.create -name openbao-backups | weed shell -master=127.0.0.1:9333 | grep 'created bucket'; do sleep 1; done
      readinessProbe: { httpGet: { path: /healthz, port: 8333 }, periodSeconds: 2 }
      resources: { requests: { cpu: 10m, memory: 128Mi } }
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumeMounts: [{ name: data, mountPath: /data }, { name: tmp, mountPath: /tmp }]
  volumes: [{ name: data, emptyDir: {} }, { name: tmp, emptyDir: {} }]
