# /etc/backup-executor/offsite.yaml: the second store, and what it keeps.
bucket: openbao-offsite
region: eu-west-1
# For a store that is compatible with S3, such as MinIO:
#endpoint: https://minio.example.com
#use-path-style: true
credentials-dir: /etc/backup-executor/offsite
# The same as in /etc/backup-executor.yaml.
cluster: production
origin: production-1
max-count: 30
min-age: 30d
keep-monthly: 12
