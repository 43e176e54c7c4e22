# What this operator promises. The tests of a promise have its ID in their names.
# `make conformance` runs them and gives each promise its verdict; a release needs all of them kept.
ARCH-1: A snapshot streams from OpenBao to the store. Nothing of its size is kept in memory or on disk.
ARCH-2: A CronJob <cluster>-backup makes a Job for each backup that spec.backup.schedule asks for.
ARCH-3: kubectl create job --from=cronjob/<cluster>-backup makes a manual backup.
AUTH-1: Backups log in as <cluster>-backup-serviceaccount with a projected token, at the role spec.backup.jwtAuthRole.
AUTH-2: That token is for the audience in OPENBAO_JWT_AUDIENCE of the operator, or for openbao-internal.
AUTH-3: The chart's controller.extraEnv and provisioner.extraEnv set the audience, and backups work with another one.
AUTH-4: spec.backup.tokenSecretRef logs backups in with the token of a Secret.
AUTH-5: A Secret of another namespace is never read, and a reference to one is reported as an error.
SELF-1: spec.selfInit.requests enables an auth method.
SELF-2: spec.selfInit.requests writes configuration, such as issuer and keys of the JWT auth method.
SELF-3: spec.selfInit.requests writes a policy.
SELF-4: spec.selfInit.requests writes a role that is bound to audience, namespace and ServiceAccount.
SELF-5: A cluster with self-initialization and backups, pasted unchanged from the guide, makes a verified backup.
S3-1: Provider s3 is the default; endpoint, bucket, region (us-east-1 unless given) and pathPrefix set the location of backups.
S3-2: The bucket is in the host name, or in the path with usePathStyle.
S3-3: accessKeyId and secretAccessKey of the credentials Secret sign all requests.
S3-4: sessionToken of the credentials Secret goes with temporary keys.
S3-5: region of the credentials Secret overrides that of the target.
S3-6: caCert of the credentials Secret makes a private CA trusted.
S3-7: roleArn is assumed with the identity of the pod, without a credentials Secret.
GCS-1: credentials.json of the credentials Secret is the key of a service account.
GCS-2: Without a credentials Secret, Application Default Credentials and workload identity are used.
GCS-3: gcs.project may name a project to bill.
GCS-4: endpoint may name an emulator, over http and https.
GCS-5: caCert of the credentials Secret makes a private CA trusted.
AZ-1: accountKey of the credentials Secret signs all requests.
AZ-2: connectionString of the credentials Secret does as well.
AZ-3: Without a credentials Secret, workload identity or the managed identity is used.
AZ-4: A target of provider azure without azure.storageAccount is refused when it is applied.
AZ-5: azure.container may name the container, in place of bucket.
AZ-6: endpoint may name an emulator, over http and https.
AZ-7: caCert of the credentials Secret makes a private CA trusted.
RET-1: retention.maxCount keeps that many of the newest backups.
RET-2: retention.maxAge deletes older ones.
RET-3: Retention deletes nothing while the newest backups seem to have lost data, until a person accepts them.
RET-4: retention.keep keeps the first backup of each period, also after gaps, restores and a wrong clock.
RET-5: Retention deletes no pinned backup and none that is younger than minAge, and nothing while a pin names no backup.
RET-6: An earlier executor deletes nothing that keep, minAge or pinned keep, and a condition reports that it is too old.
OLD-1: verify --all reads every backup, and one that fails no longer counts as usable.
OLD-2: Each rehearsal also verifies one older backup in turn, and a damaged one reaches the status.
OLD-3: The status and the recovery card name the seal keys that the kept backups need.
TUNE-1: target.partSize is the size of the parts that the store gets.
TUNE-2: target.concurrency is how many parts are uploaded at once (s3, azure; Google Cloud Storage takes one after the other).
UPG-1: With upgrade.preUpgradeSnapshot a backup comes before a rolling update, and nothing is changed when it fails.
UPG-2: The same applies before a blue/green update.
UPG-3: upgrade.preUpgradeSnapshot without spec.backup is refused.
OPS-1: .status.backup of an OpenBaoCluster reports the state of its backups.
NET-1: In the Hardened profile backups reach the store and its token service if spec.network allows it; if not, they fail and report why.
RST-1: A backup is restored into the same and into a fresh cluster by a documented procedure.
REH-1: spec.backup.rehearsal restores the latest backup into a sandbox, on a schedule, after a number of backups, or on demand.
REH-2: A rehearsal has no login to the cluster, and its pod no Kubernetes token.
REH-3: The condition BackupRestorable, .status.backup.rehearsal and metrics have the result, with recovery time and age of the data.
REH-4: BackupRestorable is not True when the seal key is lost, or the latest backup is damaged or needs another seal key.
REH-5: One rehearsal of a cluster runs at a time, and none blocks a backup.
REH-6: A rehearsal revokes no lease and rotates no password of a live cluster.
REH-7: With spec.network.isolated data is restored only where network policies are enforced, so that a second cluster cannot harm a live one.
REH-8: A rehearsal unseals backups with a seal that needs a network, although its sandbox has none.
REH-9: A snapshot that bao or vault has saved is rehearsed from its file, with the server's own HCL, as any user on Debian 12.
IMG-1: spec.backup.executorImage names the image that makes backups.
HELM-1: helm install brings the controller, the provisioner, and the name of the backup executor's image.
KIT-1: Tests get a cluster of kind with OpenBao, MinIO, fake-gcs-server and Azurite from a TypeScript harness.
KIT-2: make e2e shows backups, retention and snapshots before updates with every provider.
KIT-3: make conformance gives each promise here a verdict, for people and for programs, and fails if one is not kept.
REC-1: kubectl openbao recover brings a single secret back from a backup with the user's own token, and shows nothing that this token may not read.
REC-2: kubectl openbao card shows without secrets where the latest backup is, which seal key it needs, and how to restore it without Kubernetes.
COPY-1: backup-executor copy copies backups between any two of S3, Google, Azure and a folder, and a copy restores the secrets.
COPY-2: A backup that is deleted or overwritten in the first store stays as it is in the copy.
COPY-3: A damaged backup is reported and not copied, and the others still are.
COPY-4: A second store that is down blocks no backup and no upgrade; it has its own condition, and its copy catches up.
COPY-5: When the first store is gone for good, a new cluster is restored from the copy at another provider, and only if the restore names it.
NOT-1: With notifySecretRef, or its variables under systemd, a scheduled run reports success to one URL, and any run its failure to another.
NOT-2: A URL that hangs, redirects or fails changes no exit code, and is never shown.
KEY-1: --as-of and source.asOf read a versioned S3 bucket as it was then, whatever was deleted, overwritten or added since.
KEY-2: Backups that vanish or are overwritten raise the condition BackupsIntact and an alert, unless retention or prune did it.
KEY-3: check reports what protects the bucket, and prints policies with which backups cannot delete and stay green.
