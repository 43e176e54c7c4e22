# SeaweedFS as an S3 store at http://seaweedfs:8333, with the bucket openbao-backups. For tests only: this file contains its keys, and
# it loses its data when its pod ends.
apiVersion: v1
kind: Secret
metadata:
  name: s3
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
          valueFrom: { secretKeyRef: { name: s3, key: accessKeyId } }
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom: { secretKeyRef: { name: s3, key: secretAccessKey } }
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
