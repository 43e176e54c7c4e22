# Which test types each block of commands in the manual, by page and by the nearest heading above the block.
# A test is a file or a folder in integration/. `notTyped` says why no test types a block.
# One entry stands for all blocks under its heading. A list has one entry for each of them, in their order.

README.md:
  openbao-operator:
    - notTyped: it empties dist/. release/release.test.ts unpacks an archive
    - clone/quickstart.test.ts
    - notTyped: clone/quickstart.test.ts and e2e/demo.test.ts run the scripts of the first two
  Try it on a snapshot of yours: clone/quickstart.test.ts

docs/back-up/backups.md:
  The first backup: e2e/manual/backups.test.ts
  Back up now: e2e/manual/backups.test.ts
  A running cluster without the role: e2e/manual/backups.test.ts
  The token issuer: e2e/manual/backups.test.ts
  The audience:
    notTyped: it changes the shared operator, as e2e/disruption/audience.test.ts does

docs/back-up/protect-backups.md:
  Copies: e2e/manual/backups.test.ts
  Without Kubernetes: executor/manual-backups.test.ts
  Protect the bucket:
    notTyped: it needs accounts at AWS, Google and Azure
  Backups that cannot delete: executor/manual-backups.test.ts
  S3: executor/manual-backups.test.ts
  Google and Azure:
    notTyped: it needs accounts at Google and Azure

docs/back-up/rehearsals.md:
  Rehearse every week: e2e/manual/backups.test.ts
  Without Kubernetes: executor/manual-backups.test.ts
  On macOS and other machines:
    notTyped: it builds the images, which the set-up of make e2e does with the same code
  Verify old backups: executor/manual-backups.test.ts
  The seal of existing servers: e2e/manual/backups.test.ts

docs/back-up/retention.md:
  Try rules before you set them: executor/manual-backups.test.ts
  Ages: executor/manual-backups.test.ts
  Delete one backup: executor/manual-backups.test.ts

docs/back-up/stores.md:
  Test the bucket:
    - e2e/manual/backups.test.ts
    - executor/manual-backups.test.ts
  Folders: executor/manual-backups.test.ts

docs/outage/browse.md:
  What a backup has: e2e/manual/recover.test.ts
  When a secret has changed: e2e/manual/recover.test.ts

docs/outage/candidates.md:
  '`latest` is refused': executor/disasters.test.ts

docs/outage/disasters.md:
  First steps: e2e/drills/quorum.test.ts
  One volume is lost: e2e/drills
  The namespace is lost: e2e/drills
  All members are sealed: e2e/manual/restore.test.ts
  A volume is full: e2e/manual/restore.test.ts
  A volume is being deleted, and holds the only copy: e2e/manual/restore.test.ts

docs/outage/external-servers.md:
  A secret is deleted: e2e/drills/official-chart.test.ts
  An engine is gone: e2e/drills/official-chart.test.ts
  The volume is lost: e2e/drills/official-chart.test.ts
  The quorum is lost: e2e/drills/external-quorum.test.ts

docs/outage/lost-backups.md:
  Backups have stopped:
    - e2e/drills
    - notTyped: it needs systemd
    - executor/disasters.test.ts
  The bucket is emptied:
    - e2e/drills
    - executor/disasters.test.ts
  The store is gone:
    - e2e/drills
    - executor/disasters.test.ts

docs/outage/partial-restore.md:
  On servers: partial/incident.test.ts
  In Kubernetes: e2e/drills

docs/outage/preview.md:
  Preview a restore: e2e/manual/recover.test.ts
  With a dry run: executor/disasters.test.ts

docs/outage/quorum.md:
  Rescue the cluster: e2e/drills/quorum.test.ts
  Members that still have a volume: e2e/drills/quorum.test.ts
  An old disk returns: e2e/drills/quorum.test.ts
  Undo a rescue: e2e/drills/quorum.test.ts

docs/outage/rebuild.md:
  Back from Git: e2e/manual/restore.test.ts
  All volumes are lost: e2e/drills
  The Kubernetes cluster is lost: e2e/drills
  The cluster came back empty: e2e/drills
  Kept disks: e2e/drills
  Which disks to free: e2e/manual/restore.test.ts

docs/outage/recover-ca.md:
  Recover a CA: e2e/manual/recover.test.ts
  If the engine has a new CA: e2e/manual/recover.test.ts

docs/outage/recover-keys.md:
  Recover a transit key: e2e/manual/recover.test.ts
  All keys of an engine: e2e/manual/recover.test.ts
  The name is in use: e2e/manual/recover.test.ts

docs/outage/recover-policies.md:
  Recover a policy:
    - e2e/drills
    - e2e/manual/recover.test.ts
  A policy was overwritten: e2e/manual/recover.test.ts

docs/outage/recover-roles.md:
  Recover a role: e2e/manual/recover.test.ts
  A role was changed: e2e/manual/recover.test.ts
  AppRole: e2e/manual/recover.test.ts
  An auth method is disabled:
    - e2e/manual/recover.test.ts
    - e2e/drills

docs/outage/recover.md:
  A secret is deleted:
    - e2e/manual/recover.test.ts
    - e2e/manual/recover.test.ts
    - executor/disasters.test.ts
  A secret has a wrong value: e2e/manual/recover.test.ts
  A folder or an engine:
    - e2e/drills
    - e2e/manual/recover.test.ts
  A secrets engine is disabled:
    - e2e/drills
    - executor/disasters.test.ts
  A namespace of OpenBao is deleted: e2e/drills
  Another path: e2e/manual/recover.test.ts
  A doubt about the value: e2e/manual/recover.test.ts
  Compare two backups: e2e/manual/recover.test.ts

docs/outage/restore.md:
  Restore in place: e2e/manual/restore.test.ts
  Restore on servers: executor/disasters.test.ts
  Restore from a script: executor/disasters.test.ts
  Prove both logins:
    - e2e/manual/restore.test.ts
    - e2e/manual/restore.test.ts
    - executor/disasters.test.ts
    - executor/disasters.test.ts
  Replace the token for backups: executor/disasters.test.ts
  Undo a restore:
    - e2e/manual/restore.test.ts
    - executor/disasters.test.ts
  An external OpenBao: e2e/manual/restore.test.ts
  Restore into another cluster:
    notTyped: it starts a second cluster, as e2e/samples.test.ts does with the same sample
  Access after a restore from another cluster: e2e/manual/restore.test.ts

docs/reference/choosing-a-backup.md:
  The latest backup, an ID, or a time: executor/manual-backups.test.ts
  Names and IDs: executor/manual-backups.test.ts
  Snapshot files: executor/manual-backups.test.ts
  A file that is not a snapshot: executor/manual-backups.test.ts

docs/reference/environment.md:
  The environment of `bao` and `vault`: executor/manual-backups.test.ts

docs/reference/failure-codes.md:
  Failure codes: executor/manual-backups.test.ts
  Find the code in Kubernetes: e2e/manual/backups.test.ts
  Operator: e2e/manual/backups.test.ts

docs/reference/keys-after-a-restore.md:
  Keys after a restore: e2e/manual/restore.test.ts
  Try the keys first: sandbox/restore-keys.test.ts

docs/reference/opening-a-backup.md:
  How a backup is opened: executor/manual-backups.test.ts
  Errors: executor/manual-backups.test.ts

docs/reference/plugin.md:
  kubectl plugin: e2e/manual/administration.test.ts
  Install:
    notTyped: >-
      `make archive` empties dist/, which other tests use. release/release.test.ts unpacks an archive, and runs its
      programs through such links
  With krew:
    notTyped: it needs krew, and a published release
  With npm:
    notTyped: it installs all dependencies from the registry
  Status and reports: e2e/manual/administration.test.ts
  Bug reports: e2e/manual/administration.test.ts
  Recovery card: e2e/manual/administration.test.ts

docs/run/applications.md:
  Allow the cluster to check tokens: e2e/disruption/applications.test.ts
  Write a secret: e2e/disruption/applications.test.ts
  Create a role: e2e/disruption/applications.test.ts
  Give the application the CA: e2e/disruption/applications.test.ts
  Log in and read: e2e/disruption/applications.test.ts
  A public certificate: e2e/disruption/applications.test.ts

docs/run/clusters.md:
  Check a cluster: e2e/manual/clusters.test.ts
  Log in: e2e/manual/clusters.test.ts
  Save the password: e2e/manual/clusters.test.ts
  Replace the password: e2e/manual/clusters.test.ts
  Log in without the Secret: e2e/manual/clusters.test.ts
  Locked out: e2e/manual/clusters.test.ts
  Check the emergency login before you need it: e2e/manual/clusters.test.ts
  Switch the emergency login off: e2e/manual/clusters.test.ts
  Give the operator an administrator's token: e2e/manual/clusters.test.ts
  Change it: e2e/manual/clusters.test.ts
  Change an audit device: e2e/manual/clusters.test.ts
  The audit volume: e2e/manual/clusters.test.ts
  Replace the CA: e2e/manual/clusters.test.ts
  Delete it: e2e/manual/clusters.test.ts
  Delete the data too: e2e/manual/clusters.test.ts
  If the deletion does not end: e2e/manual/clusters.test.ts

docs/run/existing-servers.md:
  The first backup: e2e/manual/existing-servers.test.ts
  Prove the unseal keys: e2e/manual/existing-servers.test.ts
  Move in: e2e/manual/existing-servers.test.ts
  Move out: e2e/manual/administration.test.ts
  Change to a Shamir seal:
    - e2e/manual/administration.test.ts
    - notTyped: it needs a server that restarts with a changed configuration and keeps its data

docs/run/monitoring.md:
  What kubectl get shows: e2e/manual/administration.test.ts
  Alerts:
    notTyped: it changes the operator that all tests share, and needs the Prometheus operator
  Notifications: e2e/manual/administration.test.ts
  How soon a loss is detected: e2e/manual/administration.test.ts

docs/run/nodes.md:
  Drain a node:
    - e2e/manual/clusters.test.ts
    - notTyped: it needs several nodes. e2e/nodes/drain.test.ts runs the same commands
  A node dies: e2e/manual/clusters.test.ts
  If the node stays away:
    notTyped: it needs a node that is switched off
  Where members run: e2e/manual/clusters.test.ts
  Move a member with its volume: e2e/manual/clusters.test.ts
  Move a member whose volume cannot move: e2e/manual/clusters.test.ts
  If you have fewer than three zones: e2e/manual/clusters.test.ts

docs/run/production.md:
  Checklist: e2e/manual/clusters.test.ts

docs/run/seal-key.md:
  Save it: e2e/manual/administration.test.ts
  Put it back: e2e/manual/administration.test.ts
  The Secret with the seal key is gone:
    - e2e/drills
    - e2e/manual/administration.test.ts
  The Secret holds another seal key: e2e/manual/administration.test.ts
  Rotate it: e2e/drills
  Cancel a rotation: e2e/manual/administration.test.ts
  Earlier backups: e2e/manual/administration.test.ts
  Change the seal key: e2e/manual/administration.test.ts

docs/run/upgrades.md:
  Upgrade a cluster: e2e/manual/clusters.test.ts
  Try a version first: e2e/drills/upgrade.test.ts
  If answers differ: e2e/drills/upgrade.test.ts
  On servers: executor/manual-backups.test.ts
  Roll back: e2e/drills/upgrade.test.ts
  LDAP, Kerberos and RADIUS:
    notTyped: it needs OpenBao 2.6, and the plugin from its registry
  If the operator cannot check the mounts: e2e/manual/clusters.test.ts

docs/runbooks/backup-failed.md:
  What to do:
    - e2e/manual/runbooks.test.ts
    - e2e/manual/runbooks.test.ts
    - notTyped: it needs systemd
    - notTyped: it needs systemd

docs/runbooks/backup-late.md:
  What to do:
    - e2e/manual/runbooks.test.ts
    - e2e/manual/runbooks.test.ts
    - e2e/manual/runbooks.test.ts
    - notTyped: it needs systemd
    - notTyped: it needs systemd

docs/runbooks/backup-never-ran.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/backup-not-restorable.md:
  What to do: e2e/manual/runbooks.test.ts
  Rehearsals have stopped: e2e/manual/runbooks.test.ts

docs/runbooks/backup-predecessor.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/backup-store-unreachable.md:
  What to do:
    - e2e/manual/runbooks.test.ts
    - e2e/manual/runbooks.test.ts
    - notTyped: it needs systemd

docs/runbooks/backup-too-old.md:
  What to do: e2e/manual/runbooks.test.ts
  Turn on the schedule:
    - e2e/manual/runbooks.test.ts
    - notTyped: it needs systemd

docs/runbooks/backup-unusable.md:
  What to do: e2e/manual/runbooks.test.ts
  The seal key is missing: e2e/manual/runbooks.test.ts
  The backup is gone or damaged:
    - e2e/manual/runbooks.test.ts
    - notTyped: it needs systemd

docs/runbooks/backup-vanished.md:
  What to do:
    - e2e/manual/runbooks.test.ts
    - e2e/manual/runbooks.test.ts
    - notTyped: it needs systemd

docs/runbooks/certificate-expiring.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/cluster-not-ready.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/copy-failing.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/operator-down.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/operator-failing.md:
  What to do: e2e/manual/runbooks.test.ts

docs/runbooks/operator-locked-out.md:
  What to do: e2e/manual/runbooks.test.ts
  Give the operator its rights back: e2e/manual/runbooks.test.ts

docs/runbooks/retention-held.md:
  What to do: e2e/manual/runbooks.test.ts
  Accept the loss: e2e/manual/runbooks.test.ts
  Retention is held on servers: executor/disasters.test.ts

docs/servers/compose.md:
  Build the image: compose/manual.test.ts
  Add the services: compose/manual.test.ts
  Log in: compose/manual.test.ts
  Back up and rehearse: compose/manual.test.ts

docs/servers/disasters.md:
  Disasters without Kubernetes: executor/disasters.test.ts

docs/servers/from-vault.md:
  See what would differ: upgrade/move-from-vault.test.ts
  Stop Vault: upgrade/move-from-vault.test.ts
  Restore into OpenBao: upgrade/move-from-vault.test.ts
  Back up OpenBao: upgrade/move-from-vault.test.ts

docs/servers/login.md:
  No login works: executor/no-login.test.ts

docs/servers/move-to-raft.md:
  On a server: executor/move-to-raft.test.ts
  In Docker Compose: compose/move-to-raft.test.ts
  In the official chart: e2e/manual/move-to-raft.test.ts

docs/servers/quorum.md:
  The quorum of servers is lost: quorum.test.ts
  Undo the rescue: quorum.test.ts

docs/servers/rebuild.md:
  All servers are lost: executor/disasters.test.ts
  The backups are from the operator: executor/disasters.test.ts

docs/servers/set-up.md:
  Install: executor/set-up.test.ts
  Log in: executor/set-up.test.ts
  Back up: executor/set-up.test.ts
  Test the login and the bucket: executor/set-up.test.ts
  Make the first backup: executor/set-up.test.ts
  Test that the backup restores: executor/set-up.test.ts
  Every night, with systemd:
    - notTyped: it needs systemd
    - executor/set-up.test.ts
  Rehearse every week: executor/set-up.test.ts
  Copy every night: executor/set-up.test.ts
  Without Prometheus: executor/set-up.test.ts
  With Prometheus: executor/set-up.test.ts
  Other logins: executor/set-up.test.ts
  Install with npm:
    notTyped: release/release.test.ts installs from a Git URL, which takes minutes
  Shell completion: executor/set-up.test.ts

docs/start/first-cluster.md:
  1. Install the operator and the plugin:
    - notTyped: all tests share one cluster and its operator. e2e/demo.test.ts installs it this way
    - notTyped: '`make archive` empties dist/, which other tests use. release/ tests the archive'
  2. Start OpenBao: e2e/samples.test.ts
  3. Write a secret, and back up: e2e/samples.test.ts
  4. Lose the secret, and get it back: e2e/samples.test.ts
  5. Rehearse a restore: e2e/samples.test.ts
  6. Restore into a second cluster: e2e/samples.test.ts
  What next:
    notTyped: all tests share that cluster

docs/start/installation.md:
  Build and install:
    - notTyped: >-
        it needs your registry. clone/push.test.ts runs its script against a local registry, and renders the chart with
        the printed values
    - notTyped: >-
        it judges the clusters of all other tests too. e2e/operator/monitoring.test.ts runs it for a release of its own
  If the installation fails: e2e/manual/administration.test.ts
  A registry that needs a login: e2e/manual/administration.test.ts
  Mirror all images:
    notTyped: it needs Docker Hub and your registry
  Install without a clone:
    - notTyped: it needs a published release
    - notTyped: >-
        it would replace the operator that all tests share. chart/api-servers.test.ts has API servers validate these
        manifests
  Verify a release:
    notTyped: it needs a release that GitHub's workflow has signed. release/release.test.ts verifies one with a key
  Argo CD: e2e/manual/administration.test.ts
  Uninstall:
    - e2e/manual/administration.test.ts
    - notTyped: all tests share the operator. e2e/disruption/helm.test.ts uninstalls it
  Uninstall without Helm:
    notTyped: all tests share the operator. e2e/chart.test.ts checks that the file has no CRD
  If the hook has not run: e2e/manual/administration.test.ts
  Remove the CRDs:
    notTyped: it would delete the clusters of all other tests

docs/start/upgrading.md:
  In Kubernetes:
    - notTyped: it builds both images, which clone/push.test.ts does with the script of this target
    - e2e/manual/upgrading.test.ts
  To a published release:
    notTyped: it needs a published release
  On servers: executor/set-up.test.ts
  Pinned executors: e2e/manual/upgrading.test.ts
