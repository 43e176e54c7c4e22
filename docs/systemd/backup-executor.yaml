# /etc/backup-executor.yaml: settings of backup-executor, by the names of its flags.
address:
  - https://openbao-0:8200
  - https://openbao-1:8200
  - https://openbao-2:8200
ca-file: /etc/ssl/certs/openbao-ca.pem
bucket: openbao-backups
region: eu-central-1
# For a store that is compatible with S3, such as MinIO:
#endpoint: https://minio.example.com
#use-path-style: true
cluster: production
# Unique to these servers. Change it in any copy of this file, such as on a test server.
origin: production-1
max-count: 30
keep-monthly: 12
metrics-file: /var/lib/backup-executor/openbao.prom
