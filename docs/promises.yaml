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
AUTH-6: A login of backups that was taken over, narrowed or purged is reported and repaired, and the auth/jwt of another issuer is never overwritten.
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
RET-3: After a break, retention keeps the last good backup, or all backups if it concerns the whole cluster, until the data is back or a person accepts the loss.
RET-4: retention.keep keeps the first backup of each period, also after gaps, restores and a wrong clock.
RET-5: Retention deletes no pinned backup and none that is younger than minAge, and nothing while a pin names no backup.
RET-7: With keepLostFor, a loss within an engine needs no acceptance and does not refuse latest, and its last good backup stays for that long, in copies too.
RET-8: The age 60m is minutes, with a warning, and as maxAge deletes nothing beside a backup of ten times that age.
RET-9: The last backup with an auth method or a namespace that is gone stays for 30 days, without an alarm.
RET-10: prune deletes a named backup after a question, never the newest or a pinned one, and monitoring reports no loss for it.
RET-11: A secrets engine, or a private key of transit, PKI or SSH, that is gone raises an alarm, even if another was created, and its last backup stays for at least 30 days unless the loss is accepted.
RET-12: No setting of a later run, and no missing setting, shortens the time for which a backup stays after a loss.
HISTORY-1: What the server removes by itself raises no alarm, and neither does an engine or namespace that never had user data.
HISTORY-2: An offer to accept lists each loss that was noticed, and after a recovery or restore the break ends or the command that ends it is printed.
HISTORY-3: Where a person has to choose a backup, each candidate has a command that works as it is printed. A dry run prints dry runs.
HISTORY-4: A clone with other servers is not latest for production and deletes none of its backups, even if it has grown, and a drill with --test opens no break.
HISTORY-5: A take-over holds although the key holders unseal only after the restore has given up.
HISTORY-6: The records, acceptances and open breaks that an earlier release has stored keep their meaning.
HISTORY-7: A partial restore ends an alarm only if it is of the backup that the alarm names, and that backup then stays for 30 days.
OLD-1: verify --all reads every backup, and one that fails no longer counts as usable.
OLD-2: Each rehearsal also verifies one older backup in turn, and a damaged one reaches the status.
OLD-3: The status and the recovery card name the seal keys that the kept backups need.
TUNE-1: target.partSize is the size of the parts that the store gets.
TUNE-2: target.concurrency is how many parts are uploaded at once (s3, azure; Google Cloud Storage takes one after the other).
UPG-1: With upgrade.preUpgradeSnapshot a backup comes before a rolling update, and nothing is changed when it fails.
UPG-2: The same applies before a blue/green update.
UPG-3: upgrade.preUpgradeSnapshot without spec.backup is refused.
UPG-4: With upgrade.rehearse no member is replaced until both versions give the same answers to its questions about the pre-upgrade backup, or exactly their differences are accepted.
UPG-5: A refused version names its newest backup, and one printed command goes back to it with the same name, address and CA, and with a backup of the upgraded data.
UPG-6: A roll-back that is cut off at any step is finished by the same command, also beside a sync from Git, and each field of the manifest keeps its owner.
UPG-7: With spec.backup and no other setting, an upgrade is backed up and rehearsed first, and backups are rehearsed weekly.
OPS-1: .status.backup of an OpenBaoCluster reports the state of its backups.
OPS-2: Each alert of backups turns the dashboard red, for its cluster and no other.
OPS-3: kubectl openbao report has objects, events and logs, and no secret of theirs.
NET-1: In the Hardened profile backups reach the store and its token service if spec.network allows it; if not, they fail and report why.
RST-1: A backup is restored into the same and into a fresh cluster by a documented procedure.
RST-2: A restore names every key that it puts back, in its plan and its result, and its steps after --force have a restart.
RST-3: If a restore is given unseal keys or a seal that do not open the backup, nothing is sent.
REH-1: spec.backup.rehearsal restores the latest backup into a sandbox, on a schedule, after a number of backups, or on demand.
REH-2: A rehearsal has no login to the cluster, and its pod no Kubernetes token.
REH-3: The condition BackupRestorable, .status.backup.rehearsal and metrics have the result, with recovery time and age of the data.
REH-4: BackupRestorable is not True when the seal key is lost, or the latest backup is damaged or needs another seal key.
REH-5: One rehearsal of a cluster runs at a time, and none blocks a backup.
REH-6: A rehearsal revokes no lease and rotates no password of a live cluster.
REH-7: With spec.network.isolated data is restored only where network policies are enforced, so that a second cluster cannot harm a live one.
REH-8: A rehearsal unseals backups with a seal that needs a network, although its sandbox has none.
REH-9: A snapshot that bao or vault has saved is rehearsed from its file, with the server's own HCL, as any user on Debian 12.
REH-10: A rehearsal that is given keys fails if the backup stays sealed.
IMG-1: spec.backup.executorImage names the image that makes backups.
IMG-2: A pinned executor image that cannot be pulled shows within two minutes, with the patch that removes the pin.
HELM-1: helm install brings the controller, the provisioner, and the name of the backup executor's image.
HELM-2: An upgrade of the operator restarts no member, keeps the state of backups, and lets a running backup finish.
HELM-3: The tables of SECURITY.md have exactly the permissions that the chart grants.
RELEASE-1: cosign verifies the signature and the provenance of the published images, the chart and each file.
CLONE-1: make quickstart gets a deleted secret back without a cluster, never uses the user's server or token, and leaves nothing running.
CLONE-2: make push pushes our two images for amd64 or arm64, and prints the helm command that redirects only those.
KIT-1: Tests get a cluster of kind with OpenBao, MinIO, fake-gcs-server and Azurite from a TypeScript harness.
KIT-2: make e2e shows backups, retention and snapshots before updates with every provider.
KIT-3: make conformance gives each promise here a verdict, for people and for programs, and fails if one is not kept.
SHAMIR-1: rehearse, recover and compare open a backup with a Shamir seal with its unseal keys, and never show one.
REC-1: kubectl openbao recover brings a single secret back from a backup with the user's own token, and shows nothing that this token may not read.
REC-2: kubectl openbao card shows without secrets where the latest backup is, which seal key it needs, and how to restore it without Kubernetes.
COPY-1: backup-executor copy copies backups between any two of S3, Google, Azure and a folder, and a copy restores the secrets.
COPY-2: A backup that is deleted or overwritten in the first store stays as it is in the copy.
COPY-3: A damaged backup is reported and not copied, and the others still are.
COPY-4: A second store that is down blocks no backup and no upgrade; it has its own condition, and its copy catches up.
COPY-5: When the first store is gone for good, a new cluster is restored from the copy at another provider, and only if the restore names it.
SIZE-1: The memory of a sandbox does not grow with the size of the secrets in its backup.
SIZE-2: Too little disk, memory or time for an upload is named with its cure, and leaves nothing behind.
UNIT-1: On servers, rehearsals and copies run from the shipped units as the service's user, and only rehearsals can read the seal.
NOT-1: With notifySecretRef, or its variables under systemd, a scheduled run reports success to one URL, and any run its failure to another.
NOT-2: A URL that hangs, redirects or fails changes no exit code, and is never shown.
KEY-1: --as-of and source.asOf read a versioned S3 bucket as it was then, whatever was deleted, overwritten or added since.
KEY-2: Backups that vanish or are overwritten raise the condition BackupsIntact and an alert, unless retention or prune did it.
KEY-3: check reports what protects the bucket, and prints policies with which backups cannot delete and stay green.
KEY-4: The policies that check prints grant only the folder of their cluster, and all commands work with them.
DRILL-1: A secret that was deleted before the latest backup comes back with the one command that docs/outage/disasters.md leads to.
DRILL-2: A deleted folder comes back with one command, and what was written since stays.
DRILL-3: A disabled KV engine comes back with one command, with its secrets and its configuration.
DRILL-4: A member whose volume is lost gets a new one, and all the data, with the command that status prints.
DRILL-5: kubectl openbao rescue brings a cluster without a quorum back to Ready, with the survivor's last write.
DRILL-6: After the loss of the namespace, the manifests and one command bring back data, administrator and backups.
DRILL-7: In a Kubernetes cluster with another issuer, signing key and CA, three commands bring back data, administrators and backups.
DRILL-8: When the bucket is emptied, status prints the command that makes a new backup, and that backup has the secrets.
DRILL-9: When the provider is gone, backups go to a new bucket as soon as the manifest names it.
DRILL-10: When the Secret with the seal key is deleted, one command brings it back from a running member, which can then restart.
DRILL-11: After the seal key has leaked, one command replaces it.
DRILL-12: With the password, its auth method and the policy admin gone, one command gives an administrator's login.
DRILL-13: When backups have stopped, doctor names the cause, and the next backup has the secrets.
DRILL-14: When the bucket is emptied and the volumes are lost, the commands of the manual start it from the versions of the bucket.
DRILL-15: When the provider is gone and the volumes are lost, the commands of the manual start it from the copy.
DRILL-16: After the loss of the namespace, kept disks start again with their last write.
DRILL-17: When all volumes are lost, restore refuses, and the commands that status prints bring back the latest backup.
DRILL-18: A cluster that came back empty gets its data with the commands that status prints.
DRILL-19: A deleted policy comes back with one command, and browse and changes show it first.
DRILL-20: A deleted transit key comes back with one command, and decrypts what it had encrypted.
DRILL-21: A disabled PKI engine comes back with one command, with its root, its role and its revocation.
DRILL-22: A deleted AppRole role comes back with one command, and a login with its old role ID works.
DRILL-23: An auth method that was enabled again gets its roles back with one command.
DRILL-24: A namespace of OpenBao that was created again gets its policies and secrets back.
LOGIN-1: Without Kubernetes, each restore ends with an administrator's login and one run of the service. A token for backups that is expired or missing in the restored data is named, and the manual's commands replace it.
LOGIN-2: With only the recovery or unseal keys, the manual's commands lead to an administrator's login on OpenBao and Vault, show no key or token, and leave no root token.
LOGIN-3: After an OpenBaoRestore, BackupReady is not True until backups have logged in to the restored data, or the operator has checked their role there.
INIT-1: A cluster with initFrom generates no seal key, is not ready and makes no backup while it waits for key, store or version, and continues by itself.
INIT-2: initFrom never replaces or deletes data, whatever was lost of status, labels and objects.
INIT-3: A cluster with initFrom starts empty only with ifNone Initialize, and only if neither the store nor a copy has a trace of a backup.
INIT-4: A cluster with initFrom waits if the old cluster has made a backup since it was created.
INIT-5: After a restore, only the JWT logins that trusted the old Kubernetes cluster are changed to trust the new one.
INIT-6: If a cluster starts from initFrom.source while its own folder could not be checked for later backups, its status keeps reporting that.
INIT-7: Old disks never serve beside restored data, and a person chooses between the two without losing either.
INIT-8: Kept disks that the latest backup is ahead of serve no client and make no backup until a person decides.
INIT-9: A cluster that is rebuilt with initFrom takes the kept disks of the members that made its latest backup.
INIT-10: While the bucket is down, kept disks that form a quorum serve, and the status says that they were not compared.
INIT-11: Before a person gives up data, status names the unused disks, and prints a command that starts from them.
INIT-12: A backup follows each change of the set of members.
INIT-13: Without initFrom, a new cluster whose folder has backups or cannot be reached makes no seal key and serves no client until a person chooses a backup or an empty start.
INIT-14: A rebuild starts with the minor version that made its backup, and then upgrades as any cluster does.
RESCUE-1: A rescue changes nothing while there is a quorum, a member may come back, the survivors are behind, or the seal key is missing.
RESCUE-2: Lost members cannot return with their old data, and their disks are kept.
RESCUE-3: A rescue that is interrupted after any write is finished by running it again.
RESCUE-4: A rescue keeps a copy of the survivor's data, and leaves no peers.json with a running server.
RESCUE-5: The manual's commands recover the quorum of servers without the operator.
RESCUE-6: A member that gets a volume from before a rescue is stopped and reported, and no volume is deleted.
RESCUE-7: A rescue compares the survivors with the latest backup in the bucket, or says before it asks that it could not.
RESCUE-8: A rescue restarts no survivor while other members show old data, or enough of them to elect a leader have not shown their disks.
NODE-1: While a majority of members lives, no acknowledged write is lost to a dead node, a partition or a drain.
NODE-2: A member on a dead node delays no backup, and a scheduled backup that dies with its node is repeated.
NODE-3: A drain takes one member at a time, and waits while another one is down.
NODE-4: After the loss of two nodes, rescue continues from the survivor, and nodes that return during or after it do no harm.
AUDIT-1: A restore and initFrom replace nothing while no member could lead with the backup's audit devices, name the fix, and continue after it.
AUDIT-2: BackupRestorable is False while no member could lead with the audit devices of the latest backup.
AUDIT-3: With keys, the plan of a restore lists the backup's audit devices, and no credential of theirs. Without keys, it says that there are some.
AUDIT-4: An audit log on the audit volume of a member outlives its pod.
AUDIT-5: With keys, a restore on servers replaces nothing while their configuration contradicts an audit device of the backup, and prints a stanza with which they lead.
READY-1: A leader that fails requests shows in Ready and in status within two minutes, with the server's error.
READY-2: A change of audit devices that cannot work is refused before a member is replaced.
READY-3: A hand-over that fails stops the rollout, leaves the working member running, and names the change to undo.
READY-4: A certificate without the members' names reaches no member.
KEYFILE-1: seal-key save writes all keys, refuses keys that the data is known not to open with, and never overwrites a file.
KEYFILE-2: seal-key load refuses a key that the data does not need, loses no key of the Secret even if it is interrupted, and is harmless twice.
KEYFILE-3: A key file is read as people save it, or is refused without showing a key.
KEYFILE-4: The executor opens a backup with those keys of a key file that it needs.
KEYFILE-5: status prints the command for each disaster that it can see.
KEYFILE-6: The recovery card takes the key file, and has the way back into Kubernetes and the choice of a backup.
KEYFILE-7: Until a generated seal key is saved, status needs attention and BackupRestorable is False, and while a backup needs that key its Secret outlasts the deletion of the namespace.
ROTATE-1: After a rotation the old key neither logs in nor unseals a new backup.
ROTATE-2: A rotation that is interrupted after any write continues, and members then start without the old key.
ROTATE-3: A backup from before or during a rotation is restored with its own key, and the cluster returns to the current one.
ROTATE-4: A rotation waits for upgrades, restores and members that are down; upgrades and restores wait for it.
ROTATE-5: The key changes only after the new one is in a file and a person has confirmed that it is saved.
OPEN-1: With a static or Shamir seal, recover and compare need no server program, and print what they print with --sandbox.
OPEN-2: A backup whose layout the reader does not know is read in a sandbox, with a note.
OPEN-3: With another seal, recover and compare ask that seal once for each root key in a run.
BROWSE-1: browse lists the names in a backup of OpenBao or Vault, never a value, and prints what it prints with --sandbox.
BROWSE-2: The plugin's browse shows a token only the names that it may list, unless it may read snapshots.
CHANGES-1: changes shows each change of the values of a secret or policy in the backups of OpenBao or Vault, with the names of the fields and a command that recovers them, and never a value.
CHANGES-2: changes names each restore and each backup that it cannot read, and never takes such a backup for one that lacks the secret.
CHANGES-3: The plugin's changes shows a result only to a token that may read the path, whether or not a backup has it.
PREVIEW-1: A restore changes exactly the engines, auth methods, policies and KV secrets that its preview has named.
PREVIEW-2: restore --dry-run and compare BACKUP live show the same preview, from one snapshot that is not stored, and never a value.
PREVIEW-3: A preview that fails says why, and stops neither a dry run nor a restore.
PREVIEW-4: After a rekey, the unseal keys of the backup are enough for a preview, unless the encryption key was rotated too.
OUTSIDE-1: The plans of both restores say what they do to users and passwords of a database, and that the undo does not cover it.
NAMED-1: A role whose policies are gone names them with their commands, does not exit with 0, and needs consent if one denied something.
NAMED-2: A recovered manual chain is the chain that its issuer hands out.
NAMED-3: recover does not exit with 0 for a named policy that has expired.
WAYS-1: For each kind of loss, the first way back that is printed brings the data back, on OpenBao and on Vault, and an alarm leads to it through compare.
EXTERNAL-1: External servers that are empty or have other data than the backups need attention, and the commands of status lead to their data and a new backup.
EXTERNAL-2: Unseal keys that are typed into the plugin are enough to rehearse, to recover and to restore a part, and no object of Kubernetes gets them.
EXTERNAL-3: The status says when unseal keys last opened a backup, and a rehearsal without them leaves that as it is.
MOVE-1: The manual moves a server from file storage to Raft with all its data, and leaves the old storage as the way back.
PARTIAL-1: restore --only-missing brings back lost mounts, namespaces, policies and identities with their IDs, keeps later writes, and revives no revoked token.
PARTIAL-2: A partial restore is not applied if a write comes before its last check or a request still runs, unless lost writes are allowed; each write that is lost was acknowledged between the times that it reports.
PARTIAL-3: A partial restore changes a mount that exists only if it is named for a reset, and refuses if a private key or a revocation would be lost.
PARTIAL-4: The plugin and an OpenBaoRestore restore only what was lost, also into external servers.
PARTIAL-6: A partial restore into the cluster's own servers ends with a backup that is latest, deletes nothing and raises no alarm.
PARTIAL-7: A partial restore that is repeated leaves the mounts that it has brought back alone, also if latest is another backup by then, unless they are named for a reset; each reset says what it discards, and which backup has it.
PARTIAL-8: A partial restore names each entry of the server's own that it does not bring back, and each object that no longer has a returning ID; if that restricted access, it needs consent.
PARTIAL-9: The plan of a partial restore has a line for each policy, identity and alias, which --except takes; an entity that only a login has made gives way to the original.
PARTIAL-10: Each end of a restore at which a snapshot may have been applied prints the steps that follow it, and a restored mount whose plugin does not run is no success.
RECOVER-1: recover --recursive deletes nothing, and overwrites what has changed since the backup only with --overwrite, and never what changes after the plan.
RECOVER-2: A KV engine is enabled again as it was, and never over another engine.
RECOVER-3: recover --recursive writes only what the token may read and write, and shows names only where it may list them.
RECOVER-4: A recovery that is interrupted reports what is left, and the same command finishes it.
RECOVER-5: recover finds the last backup that has the path, states which one, and names an older or pre-restore backup that may have more of a folder.
RECOVER-6: recover finds a version that the server has dropped, and names the backup from before a secret or engine was created again.
RECOVER-7: recover finds a destroyed version, takes discarded backups last, and writes no value that is in doubt unless its backup or version is named.
RECOVER-8: recover passes over an entry that is damaged or that the API cannot address, names it with the reason, and recovers the rest.
RECOVER-9: recover --to writes KV secrets to the path that it names, leaves the original alone, and replaces another secret only with consent.
POLICY-1: A deleted policy comes back with its text, and what was written since stays.
TRANSIT-1: A transit key of any type comes back with all its versions and settings, only into a live server, and never in the place of a live key.
CA-1: A CA comes back with its keys, roles and revocations, also after a killed run, and never changes the default issuer of an engine that has one.
ROLE-1: A deleted role of AppRole, Kubernetes or JWT reads as before, a login with it works, and what was written since stays.
ITEM-1: The plugin shows and recovers policies and keys only as far as the token may, and its refusal does not show whether a backup has one.
ITEM-2: recover never replaces a policy that changes after the plan.
CHECKED-1: recover counts a write only once it has read it back as the backup has it, and says so if it could not.
CHECKED-2: recover takes only a 404 for a missing entry, and never an empty response, one that awaits approval, or a listing that was cut.
CHECKED-3: recover succeeds at the first run through a load balancer or a standby, however that lags, and across a change of the leader.
WEAKER-1: recover takes content only from a sandbox that knows its fields, and names each field that the live server lacks.
WEAKER-2: recover leaves each revocation on its CRL, and replaces a setting of the backup's own engine only with --overwrite.
WEAKER-3: recover compares the tuning of a mount with the backup's, and writes what a mount that was enabled again lacks.
LOCKED-1: recover, a partial and a whole restore name the returning logins that are locked out, and the printed command lets them in.
IDS-1: Before it writes roles into another auth method than the backup's, recover names the identities and policies of the old one, and --yes alone ends no restriction of theirs.
IDS-2: After recover exits with 0, the addresses that a CA has written into certificates lead to their issuer.
WORKS-1: recover exits with 0 only if the roles and issuers that were named can do their work, and names what it passes over.
WORKS-2: The plan of recover names every policy, role and issuer that it would write.
WORKS-3: recover names the engines and auth methods that are still missing before it leads to an acceptance.
WORKS-4: recover and changes follow a moved engine into the backups from before its move.
READ-1: Without a server, a backup shows the namespaces, mounts, audit devices, policies, secrets and versions that OpenBao or Vault had.
READ-2: Without a server, two backups differ in just what had changed on the server between them.
READ-3: A backup is read with the seal key, the unseal keys or the root key of its time, and not with those from before a rotation.
READ-4: A secret is read from a backup as it was written, also where the API rounds its numbers or does not return it.
READ-5: A secret that the reader cannot locate in a backup is an unknown layout, and never counts as missing.
ACCESS-1: An emergency token cannot be renewed, is readable only by its requester, and is revoked when the shell or terminal ends.
ACCESS-2: An emergency login needs the right to edit the cluster, and gives no token without an event, which names the user where Kubernetes has verified the name.
ACCESS-3: Setting emergencyLogin to false removes the login from OpenBao, and the operator does not bring it back without an administrator's token.
ACCESS-4: An upgrade of the operator adds no rights in existing data; the emergency login is created when a person asks for it.
ACCESS-5: An application in another namespace logs in with its ServiceAccount as docs/run/applications.md shows, also after a restore.
ACCESS-6: The token of kubectl openbao login is revoked when its shell ends, and tokens that were created with it stay valid.
LOAD-1: A backup that a sandbox cannot load fails at once with the sandbox's error and the backup to try, and is not marked as damaged.
ASK-1: A rehearsal fails for a namespace, a mount, a policy, a database connection, the plugin catalog or an audit option that does not work in the sandbox, and names it.
ASK-2: rehearse --upgrade-to lists what a new version answers differently, ordered by harm, with the policy, who is affected and the remedy of a known cause, and without a value.
ASK-3: rehearse --upgrade-to asks each rule or names it as left out, says what it never asks, and a difference that no real request can show stops nothing.
MEMBER-1: A restore names a server that was removed from its cluster before it sends anything, and waits only for members.
FILE-1: A file that is no snapshot is named for what it is, and none of it reaches a server.
CHECK-1: check passes a login without the policy default that backups succeed with, and fails one that may not read a snapshot.
ISOLATED-1: A backup with engines for other systems goes into test servers, or into a second cluster beside the first, only after a statement about isolation.
REKEY-1: After a rekey of a Shamir seal, the next backup and list say which backups need the earlier unseal keys.
MOUNT-1: A backup into a folder on a mount point of fstab that is not mounted is stored, and its run fails.
UNDO-1: A restore backs up the data that it replaces, with or without a terminal, or needs a yes or --skip-backup, unless the servers have no data.
