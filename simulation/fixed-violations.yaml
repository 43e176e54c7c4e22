# Histories that once showed a fault. Their violation must not occur again.

- id: no-alarm/backup-failure-url
  says: With keepLostFor, an engine is removed, and its last backup expires.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: removeEngine, engine: apps }
      - { do: backUp }
      - { do: backUp }
      - { do: nights, count: 3 }
      - { do: backUp }

- id: retention/lost-engine
  says: With keepLostFor, the copy keeps the last backup of a removed engine beyond its count.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: removeEngine, engine: apps }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }

- id: no-alarm/status
  says: With keepLostFor, an engine is removed in Kubernetes.
  history:
    site: kubernetes
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: removeEngine, engine: apps }
      - { do: backUp }
      - { do: nights, count: 3 }

- id: green-backup/lost-engine
  says: With keepLostFor, the loss of most entries stays a break.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: secret, count: 12 }
      - { do: backUp }
      - { do: disableEngine, engine: secret }
      - { do: backUp }
      - { do: nights, count: 3 }

- id: retention/live-data
  says: three clusters, and the first is restored
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxCount: 1 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxCount: 1 } }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: restore, row: 4, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }

- id: retention/live-data
  says: a cluster with only pre-restore backups is restored
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxCount: 1 } }
      - { do: copy, diesAfter: 0 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 2, onTerminal: true, fromCopy: false, diesAfter: 0 }

- id: retention/live-data
  says: a cluster with only pre-restore backups is restored, and rebuilt afterwards
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 2 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: setRetention, retention: {} }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxCount: 2 } }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxCount: 2 } }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: {} }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxCount: 2 } }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxCount: 2 } }

- id: retention/live-data
  says: the record is beside a backup that the copy would delete
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 2 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: true, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: copy, diesAfter: 0 }

- id: retention/live-data
  says: the source has missed a restore of another cluster
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxAgeDays: 2 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: restore, row: 0, onTerminal: true, fromCopy: true, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: {} }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 2, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: restore, row: 2, onTerminal: true, fromCopy: true, diesAfter: 0 }

- id: retention/live-data
  says: the copy has missed the backups of two clusters
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: {} }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 2, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: {} }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: true, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }

- id: retention/live-data
  says: a rebuilt cluster is chosen by restoring its own backup
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxAgeDays: 2 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: copy, diesAfter: 0 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxCount: 2 } }
      - { do: prune, diesAfter: 0, besideBackup: false }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: true, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: true, diesAfter: 0 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }

- id: retention/live-data
  says: a third cluster is restored while two are undecided
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 2 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: copy, diesAfter: 0 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: rebuildServers, sameAddresses: true }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: restore, row: 3, onTerminal: true, fromCopy: false, diesAfter: 0 }

- id: retention/live-data
  says: an ID returns by a restore from the copy
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 2 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: true, diesAfter: 0 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: backUp }

- id: retention/live-data
  says: a refusal offers no backup of the cluster that was restored last
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: copy, diesAfter: 0 }
      - { do: copy, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: write, engine: secret, count: 1 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: restore, row: 2, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: write, engine: secret, count: 1 }

- id: green-backup/unlisted
  says: A backup reports success, although no listing shows it.
  history:
    site: servers
    seed: 149
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps:
      - { do: listingEndsEarly }
      - { do: weeks, count: 2 }
      - { do: backUp }

- id: green-status/no-backup-after-start
  says: After a start of the operator, status is healthy with an empty bucket.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: lifecycleRule, days: 0, onlyLarge: false }
      - { do: restartOperator }

- id: no-busy-loop/writes
  says: With a backup from the future and a lost volume, the operator creates and deletes its inventory Job without end.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 8760 }
      - { do: loseVolume, member: 0 }
      - { do: nights, count: 1 }

- id: same-verdict/metrics-file
  says: For one report, the metrics file is healthy and the operator is not.
  history:
    site: kubernetes
    seed: 107
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: true,
      }
    steps:
      - { do: limitRights, without: [list, read, delete] }
      - { do: nights, count: 1 }

- id: retention/month
  says: After a move of the bucket, a damaged backup counts as the month's, and the good one is deleted.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: true,
      }
    steps:
      - { do: backUp }
      - { do: backUp }
      - { do: damageSnapshot, row: -1 }
      - { do: verifyAll, asRoutine: true }
      - { do: weeks, count: 5 }
      - { do: moveBucket }
      - { do: backUp }

- id: old-backups-named/by-recover
  says: Recover does not name the earlier prefix whose backups have the secret.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: deleteSecret }
      - { do: changePrefix }
      - { do: recover }

- id: reaches-health/Vanished
  says: After a listing has ended early and the bucket was moved, backups stay reported as vanished.
  history:
    site: kubernetes
    seed: 90
    setup:
      { members: 3, retention: { maxAgeDays: 2 }, hasCopy: true, isVersioned: true, isPrepared: false, isLarge: true }
    steps:
      - { do: backUp }
      - { do: setRetention, retention: { maxCount: 2, monthly: 3 } }
      - { do: listingEndsEarly }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: moveBucket }

- id: last-copy/replaced-unasked
  says: A restore that was given up later overwrites a new cluster of the same name.
  history:
    site: kubernetes
    seed: 134
    setup:
      { members: 1, retention: { maxAgeDays: 2 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: backUp }
      - { do: backUp }
      - { do: loseAllVolumes }
      - { do: restore, row: 2, fromCopy: false, patienceSeconds: 2 }
      - { do: createAgain }

- id: reaches-health/no-condition
  says: A copy fails for an old damaged backup on each run, and no printed command ends that.
  history:
    site: kubernetes
    seed: 379
    setup: { members: 1, retention: {}, hasCopy: true, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: damageSnapshot, row: -1 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: cacheLags, kind: Pod, seconds: 2 }
      - { do: followStatus, line: 1 }
      - { do: backUp }

- id: retention/by-clone-with-origin
  says: A clone with production's origin deletes production's backups.
  history:
    site: servers
    seed: 143
    setup:
      { members: 1, retention: { maxAgeDays: 2 }, hasCopy: false, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: { maxCount: 1 } }
      - { do: cloneBacksUp }

- id: retention/by-clone
  says: Without origins, a clone's retention deletes production's backups.
  history:
    site: servers
    seed: 508
    setup:
      {
        members: 1,
        retention: { maxAgeDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: nights, count: 1 }
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: { maxCount: 1 } }
      - { do: cloneBacksUp }

- id: latest/clone-data
  says: Latest takes the backup of a clone with production's origin, and only warns.
  history:
    site: servers
    seed: 553
    setup:
      { members: 3, retention: { maxCount: 3 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: {} }
      - { do: cloneBacksUp }

- id: latest/discarded-data
  says: After a restore is undone, latest takes the discarded data, without a warning.
  history:
    site: servers
    seed: 28
    setup:
      { members: 3, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: disableEngine, engine: secret }
      - { do: restore, row: 2, onTerminal: true, fromCopy: false, diesAfter: 0 }
      - { do: restore, row: 4, onTerminal: false, fromCopy: false, diesAfter: 0 }

- id: latest/discarded-data-with-warning
  says: After a rollback, latest takes the discarded data, and only warns.
  history:
    site: servers
    seed: 205
    setup:
      {
        members: 3,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: timersTogether, latencies: [18, 34] }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: restore, row: 1, onTerminal: false, fromCopy: false, diesAfter: 4 }

- id: same-verdict/restore-without-doubt
  says: Restore takes without a warning what verify reports as discarded.
  history:
    site: servers
    seed: 41
    setup:
      { members: 3, retention: { maxAgeDays: 2 }, hasCopy: true, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: restore, row: 2, onTerminal: false, fromCopy: false, diesAfter: 6 }

- id: latest/older-data
  says: After a killed restore, latest takes older data, without a warning.
  history:
    site: servers
    seed: 723
    setup:
      { members: 1, retention: { maxAgeDays: 2 }, hasCopy: false, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 2, onTerminal: true, fromCopy: false, diesAfter: 6 }

- id: latest/older-data-of-other-origin
  says: After a change of the origin, latest with the old origin takes older data, without a warning.
  history:
    site: servers
    seed: 161
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: changeOrigin, onWorkstation: old }
      - { do: write, engine: apps, count: 1 }

- id: latest/clone-data-of-other-origin
  says: Without an origin, latest takes the backup of a clone that has one.
  history:
    site: servers
    seed: 358
    setup:
      {
        members: 1,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: true, retention: { maxCount: 3 } }
      - { do: cloneBacksUp }

- id: latest/older-data
  says: After servers are built again, a backup from a clock that is behind makes latest take their empty data.
  history:
    site: servers
    seed: 537953788
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: timersTogether, latencies: [1, 2] }
      - { do: rebuildServers, sameAddresses: true }
      - { do: backUp }
      - { do: backUpWithWrongClock, hours: -3 }

- id: green-backup/lost-engine
  says: After a change of the origin, a backup that lacks an engine reports success.
  history:
    site: servers
    seed: 242
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 12 }
      - { do: backUpAndDie, writes: 3 }
      - { do: setRetention, retention: { maxCount: 2, monthly: 3 } }
      - { do: disableEngine, engine: apps }
      - { do: changeOrigin, onWorkstation: old }

- id: green-backup/lost-engine-without-retention
  says: Without retention, a backup that lacks an engine reports success.
  history:
    site: servers
    seed: 834
    setup: { members: 1, retention: {}, hasCopy: true, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: disableEngine, engine: secret }

- id: green-status/lost-engine-without-retention
  says: Without retention, status is healthy after an engine is lost.
  history:
    site: kubernetes
    seed: 157
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: true }
    steps:
      - { do: write, engine: apps, count: 12 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }

- id: green-status/lost-engine-in-new-cluster
  says: A new cluster starts from a backup that lacks an engine, and status is healthy.
  history:
    site: kubernetes
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 3 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: before }
      - { do: backUp }

- id: green-status/lost-engine
  says: After the namespace is lost, kept disks that lack an engine are healthy until their next backup.
  history:
    site: kubernetes
    seed: 28
    setup:
      { members: 1, retention: { maxCount: 3 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
      - { do: storeFull }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before }

- id: same-verdict/plugin-without-doubt
  says: The plugin takes without a warning what verify reports as discarded.
  history:
    site: kubernetes
    seed: 110
    setup:
      { members: 1, retention: { maxAgeDays: 2 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: storeOutage }
      - { do: storeOutage }
      - { do: restoreByExecutor, row: 1, onTerminal: true }
      - { do: wait, minutes: 75 }

- id: same-verdict/plugin-takes-refused
  says: The plugin takes a backup from the future, which the executor refuses.
  history:
    site: kubernetes
    seed: 29
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }

- id: green-backup/vanished-backups
  says: A backup reports success, although all earlier snapshots have vanished.
  history:
    site: servers
    seed: 129
    setup: { members: 3, retention: {}, hasCopy: true, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: lifecycleRule, days: 0, onlyLarge: true }

- id: latest/unlisted-backup
  says: Latest takes an old backup when a listing ends early.
  history:
    site: servers
    seed: 370
    setup:
      { members: 3, retention: { maxCount: 3 }, hasCopy: false, isVersioned: true, isPrepared: true, isLarge: true }
    steps:
      - { do: backUpAndDie, writes: 5 }
      - { do: listingEndsEarly }
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 12 }
      - { do: weeks, count: 2 }

- id: same-verdict/plugin-takes-refused
  says: A run whose clock is behind reports its own backup as the latest, without a doubt.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: backUpWithWrongClock, hours: -3 }

- id: green-status/lost-engine-without-retention
  says: A lost engine is forgotten when the bucket is moved.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: disableEngine, engine: secret }
      - { do: backUp }
      - { do: moveBucket }

- id: reaches-health/Overwritten
  says: An overwrite stays reported without end after the bucket was moved.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps:
      - { do: damageSnapshot, row: 0 }
      - { do: backUp }
      - { do: moveBucket }

- id: latest/clone-data-of-other-origin
  says: A clone whose index is behind becomes the latest once production has only backups with a replaced server.
  history:
    site: servers
    seed: 544308570
    setup:
      { members: 3, retention: { maxAgeDays: 2 }, hasCopy: true, isVersioned: true, isPrepared: false, isLarge: true }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: true, retention: {} }
      - { do: cloneBacksUp }
      - { do: accept }
      - { do: write, engine: secret, count: 3 }
      - { do: replaceServer }
      - { do: repairStore }
      - { do: recover }
      - { do: write, engine: apps, count: 1 }
      - { do: wait, minutes: 180 }
      - { do: damageSnapshot, row: -1 }
      - { do: backUp }
      - { do: repairStore }
      - { do: cloneBacksUp }
      - { do: wait, minutes: 75 }
      - { do: damageSnapshot, row: 1 }
      - { do: verifyAll, asRoutine: false }
      - { do: backUp }
      - { do: cloneBacksUp }

- id: latest/clone-data
  says: The first backup after a rollback is that of a clone, and counts as that of the restored servers.
  history:
    site: servers
    seed: 544309107
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: weeks, count: 2 }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, takesOver: false, diesAfter: 0 }
      - { do: clone, ownOrigin: false, retention: { maxAgeDays: 2 } }
      - { do: cloneBacksUp }

- id: green-backup/unlisted
  says: What a run stores after its listing pushes its backup out of the listing.
  history:
    site: servers
    seed: 544309041
    setup: { members: 1, retention: {}, hasCopy: true, isVersioned: true, isPrepared: false, isLarge: true }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: apps, count: 12 }
      - { do: backUp }
      - { do: cloneBacksUp }
      - { do: backUp }
      - { do: setRetention, retention: { maxCount: 1, monthly: 12 } }
      - { do: write, engine: apps, count: 3 }
      - { do: repairStore }
      - { do: copy, diesAfter: 2 }
      - { do: backUp }
      - { do: pinBackup, row: -1 }
      - { do: accept }
      - { do: recover }
      - { do: write, engine: apps, count: 12 }
      - { do: listingEndsEarly }
      - { do: weeks, count: 5 }
      - { do: backUp }
      - { do: copy, diesAfter: 2 }
      - { do: pinBackup, row: -1 }
      - { do: setRetention, retention: {} }
      - { do: accept }
      - { do: listingEndsEarly }
      - { do: cloneBacksUp }
      - { do: weeks, count: 5 }

- id: latest/unlisted-backup
  says: A run that is killed while it replaces the note of an unlisted backup leaves none.
  history:
    site: servers
    seed: 544308674
    setup:
      {
        members: 1,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: nights, count: 1 }
      - { do: backUpAndDie, writes: 4 }
      - { do: listingEndsEarly }
      - { do: backUpAndDie, writes: 4 }
      - { do: write, engine: apps, count: 12 }
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: backUpAndDie, writes: 5 }

- id: reaches-health/failure-url
  says: A backup of an empty cluster that is dated in the future cannot be accepted away.
  history:
    site: servers
    seed: 546634872
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: rebuildServers, sameAddresses: false }
      - { do: backUpWithWrongClock, hours: 3 }

- id: retention/month
  says: After a move of the bucket, a clone with a lower index takes the place of the first backup of a month.
  history:
    site: servers
    seed: 546634579
    setup:
      {
        members: 1,
        retention: { maxAgeDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: { maxCount: 3 } }
      - { do: write, engine: apps, count: 12 }
      - { do: nights, count: 3 }
      - { do: cloneBacksUp }
      - { do: setRetention, retention: { maxCount: 1, monthly: 12 } }
      - { do: moveBucket }

- id: no-alarm/backup-failure-url
  says: With a calendar, a backup that another run is deleting is reported as missing.
  history:
    site: servers
    seed: 546634911
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: timersTogether, latencies: [1, 5, 32, 7] }
      - { do: setRetention, retention: { maxCount: 1, minAgeDays: 2 } }
      - { do: backUp }
      - { do: setRetention, retention: { maxCount: 1, monthly: 12 } }
      - { do: timersTogether, latencies: [22, 35] }

- id: latest/unlisted-backup
  says: The plugin offers an older backup after a run that did not find its own in the listing.
  history:
    site: kubernetes
    seed: 546009646
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: listingEndsEarly }
      - { do: repairStore }
      - { do: backUp }
      - { do: repairStore }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }

- id: comes-to-rest/writes
  says: Once its first backups are deleted, production counts as the successor of a clone, and has lost its engine.
  history:
    site: servers
    seed: 22
    setup:
      { members: 3, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: true }
    steps:
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: true }
      - { do: clone, ownOrigin: true, retention: { maxCount: 2, monthly: 3 } }
      - { do: write, engine: apps, count: 12 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: true }
      - { do: accept }
      - { do: cloneBacksUp }
      - { do: timersTogether, latencies: [37, 11, 10] }
      - { do: accept }
      - { do: cloneBacksUp }
      - { do: cloneBacksUp }
      - { do: backUpAndDie, writes: 5 }

- id: backups-resume/not-retried
  says: A nightly backup that an outage has cost is not tried again.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: storeOutage }
      - { do: nights, count: 1 }
      - { do: repairStore }
      - { do: wait, minutes: 180 }

- id: no-busy-loop/writes
  says: While its cache still has a cluster that was created again, the operator writes all its objects in a loop.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseAllVolumes }
      - { do: cacheLags, kind: OpenBaoCluster, seconds: 15 }
      - { do: createAgain }

- id: ends/busy-program
  says: While the store is down, the operator runs one inventory Job after another for days.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: storeOutage }
      - { do: nights, count: 1 }
      - { do: nights, count: 1 }

- id: comes-to-rest/writes
  says: After all snapshots have vanished, a run with nothing to do writes the index once more.
  history:
    site: servers
    seed: 546634964
    setup:
      { members: 3, retention: { maxCount: 3 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: moveBucket }
      - { do: nights, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 12 }
      - { do: clone, ownOrigin: true, retention: { maxAgeDays: 2 } }
      - { do: backUp }
      - { do: nights, count: 3 }
      - { do: lifecycleRule, days: 0, onlyLarge: true }
      - { do: moveBucket }
      - { do: rebuildServers, sameAddresses: true }

- id: one-cluster/two-leaders
  says: Kept disks and new ones form two clusters behind one Service.
  history:
    site: kubernetes
    seed: 174
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before }
      - { do: loseAllVolumes }

- id: green-status/leaked-key
  says: A key file that is found late leaves the data under the leaked key, and status is healthy.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: rotateKey, mislaysFile: true }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }
      - { do: chooseFirstData }
      - { do: findKeyFile }

- id: reaches-health/kept-disks
  says: Kept disks do not start again after the namespace is lost.
  history:
    site: kubernetes
    seed: 45
    setup:
      { members: 1, retention: { maxCount: 3 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later }

- id: reaches-health/MembersMissing
  says: After a second loss of the namespace, members on kept disks never join, and no printed command helps.
  history:
    site: kubernetes
    seed: 26
    setup:
      { members: 3, retention: { maxAgeDays: 2 }, hasCopy: true, isVersioned: true, isPrepared: false, isLarge: true }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before }
      - { do: damageSnapshot, row: 1 }
      - { do: verifyAll, asRoutine: false }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }

- id: reaches-health/MemberStuck
  says: After kept disks and a start with initFrom, a rotation of the seal key or an upgrade leaves a member stuck, and no printed command helps.
  history:
    site: kubernetes
    seed: 391
    setup:
      {
        members: 3,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: false,
        isLarge: true,
      }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: createAgain }
      - { do: rotateKey, mislaysFile: true }

- id: ends/busy-operator
  says: With initFrom and kept disks, the operator reads its Secrets every second without end. While the store is down, it lists it every five minutes for days.
  history:
    site: kubernetes
    seed: 800038
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }

- id: one-cluster/old-disks
  says: After a start with initFrom, the kept disks of the other members replace the restored data.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: createAgain }

- id: last-copy/no-disk
  says: After kept disks and a start with initFrom, scaling down leaves no disk with the live data.
  history:
    site: kubernetes
    seed: 546009755
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: scale }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: createAgain }
      - { do: write, engine: apps, count: 3 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: write, engine: apps, count: 3 }
      - { do: scale }

- id: reaches-health/DataMissing
  says: When the volumes are lost, no command that status prints leads back.
  history:
    site: kubernetes
    seed: 186
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: true,
      }
    steps:
      - { do: loseVolume, member: 0 }

- id: reaches-health/Undecided
  says: After two losses of the namespace, the printed commands never end the hold for a predecessor's backups.
  history:
    site: kubernetes
    seed: 61
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: true,
      }
    steps:
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later }
      - { do: changePrefix }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }

- id: retention/month
  says: While the cluster is stalled, the old retention deletes what the new one keeps.
  history:
    site: kubernetes
    seed: 562445561
    setup:
      {
        members: 3,
        retention: { maxCount: 1, minAgeDays: 2 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: loseKeySecret }
      - { do: lifecycleRule, days: 1, onlyLarge: false }
      - { do: backUp }
      - { do: lifecycleRule, days: 1, onlyLarge: false }
      - { do: chooseFirstData }
      - { do: setRetention, retention: { maxCount: 2, monthly: 3 } }
      - { do: backUp }
      - { do: nights, count: 1 }
      - { do: nights, count: 3 }

- id: reaches-health/kept-disks
  says: With initFrom and no usable backup, nothing leads to the kept disks.
  history:
    site: kubernetes
    seed: 562445481
    setup:
      { members: 3, retention: { maxAgeDays: 2 }, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: 1 }
      - { do: recover }
      - { do: lifecycleRule, days: 1, onlyLarge: true }
      - { do: write, engine: secret, count: 3 }
      - { do: recover }
      - { do: backUp }
      - { do: backUp }
      - { do: followStatus, line: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: setRetention, retention: { maxCount: 1, monthly: 12 } }
      - { do: storeFull }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: before, losesDisk: 1 }
      - { do: followStatus, line: 2 }
      - { do: verifyAll, asRoutine: false }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: -1 }
      - { do: followStatus, line: 0 }
      - { do: createAgain }
      - { do: chooseFirstData }
      - { do: createAgain }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: true }
      - { do: followStatus, line: 2 }
      - { do: backUp }
      - { do: createAgain }
      - { do: verifyAll, asRoutine: false }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: 1 }
      - { do: write, engine: secret, count: 12 }
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 12 }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: write, engine: apps, count: 1 }
      - { do: verifyAll, asRoutine: false }
      - { do: backUp }
      - { do: lifecycleRule, days: 0, onlyLarge: true }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: 1 }

- id: last-copy/not-served
  says: A person chooses kept disks over the data that is served.
  history:
    site: kubernetes
    seed: 562445502
    setup:
      { members: 3, retention: { maxCount: 1 }, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: true }
    steps:
      - { do: backUp }
      - { do: rotateKey, mislaysFile: false }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: before, losesDisk: -1 }
      - { do: write, engine: apps, count: 3 }
      - { do: moveBucket }
      - { do: rotateKey, mislaysFile: true }
      - { do: followStatus, line: 1 }
      - { do: chooseFirstData }
      - { do: write, engine: secret, count: 1 }
      - { do: verifyAll, asRoutine: false }
      - { do: createAgain }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: rotateKey, mislaysFile: false }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: 0 }
      - { do: recover }
      - { do: followStatus, line: 2 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: 0 }
      - { do: backUp }
      - { do: createAgain }
      - { do: backUp }
      - { do: createAgain }
      - { do: write, engine: secret, count: 1 }
      - { do: rotateKey, mislaysFile: true }
      - { do: restoreByExecutor, row: 2, onTerminal: false }
      - { do: createAgain }
      - { do: verifyAll, asRoutine: false }
      - { do: backUp }
      - { do: followStatus, line: 0 }

- id: green-backup/lost-engine-without-retention
  says: All backups of production vanish before it loses an engine, which only the later backup of a clone with its own origin has.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: clone, ownOrigin: true, retention: {} }
      - { do: lifecycleRule, days: 0, onlyLarge: false }
      - { do: disableEngine, engine: secret }
      - { do: backUp }
      - { do: cloneBacksUp }
      - { do: backUp }

- id: green-backup/vanished-backups
  says: Snapshots vanish, and their manifests are moved into another bucket, where they look like a copy in progress.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: wait, minutes: 75 }
      - { do: lifecycleRule, days: 0, onlyLarge: true }
      - { do: moveBucket }
      - { do: backUp }

- id: latest/clone-data
  says: A restore with --take-over is killed at its end, and a clone backs up before production does.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: {} }
      - { do: backUp }
      - { do: rebuildServers, sameAddresses: false }
      - { do: restore, row: 0, onTerminal: false, fromCopy: false, takesOver: true, diesAfter: 6 }
      - { do: cloneBacksUp }

- id: latest/discarded-data
  says: A restore is killed before it marks its backup, and a listing that ends early hides its record.
  history:
    site: servers
    seed: 130932
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps:
      - { do: listingEndsEarly }
      - { do: timersTogether, latencies: [13, 18, 7, 25] }
      - { do: backUp }
      - { do: backUp }
      - { do: restore, row: 1, onTerminal: false, fromCopy: false, takesOver: true, diesAfter: 2 }
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: restore, row: 1, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 4 }

- id: full-offer/unnamed-in-offer
  says: Two engines are lost in one night, and the offer to accept does not name both.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: disableEngines }
      - { do: backUp }

- id: same-verdict/plugin-takes-refused
  says: After a backup from a clock that is ahead, the plugin offers it, while latest of the executor refuses.
  history:
    site: kubernetes
    seed: 562445461
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }

- id: latest/clone-data
  says: A clone that has grown since its restore becomes latest.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: {}, asTest: true }
      - { do: cloneGrows }
      - { do: cloneBacksUp }

- id: retention/live-data
  says: After two backups of a clone that has grown, prune with production's address deletes all backups of production.
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 2 }, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: {}, asTest: true }
      - { do: cloneGrows }
      - { do: cloneBacksUp }
      - { do: cloneBacksUp }
      - { do: prune, diesAfter: 0, besideBackup: false }

- id: no-alarm/backup-failure-url
  says: AppRole secret IDs expire, which were more than half of all entries.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: issueCredentials, type: approle, count: 80 }
      - { do: backUp }
      - { do: credentialsExpire, type: approle }
      - { do: backUp }

- id: no-alarm/backup-failure-url
  says: One-time passwords of SSH expire, which were more than half of their engine.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: issueCredentials, type: ssh, count: 6 }
      - { do: backUp }
      - { do: credentialsExpire, type: ssh }
      - { do: backUp }

- id: no-alarm/backup-failure-url
  says: One-time passwords of SSH expire, which were more than half of all entries.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: issueCredentials, type: ssh, count: 80 }
      - { do: backUp }
      - { do: credentialsExpire, type: ssh }
      - { do: backUp }

- id: no-alarm/backup-failure-url
  says: An engine that never had a secret is disabled.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addEmptyEngine }
      - { do: backUp }
      - { do: removeEmptyEngine }
      - { do: backUp }

- id: no-alarm/backup-failure-url
  says: A namespace that was never used is deleted.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addEmptyNamespace }
      - { do: backUp }
      - { do: removeEmptyNamespaces }
      - { do: backUp }

- id: latest/refused
  says: The pre-restore backup of a drill with --test, on servers that have grown, opens a break.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: drill }
      - { do: backUp }

- id: no-alarm/status
  says: Credentials expire in Kubernetes.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: issueCredentials, type: ssh, count: 6 }
      - { do: issueCredentials, type: approle, count: 80 }
      - { do: addEmptyEngine }
      - { do: backUp }
      - { do: credentialsExpire, type: ssh }
      - { do: credentialsExpire, type: approle }
      - { do: removeEmptyEngine }
      - { do: backUp }

- id: comes-to-rest/writes
  says: Once retention has deleted the backups from before a clone's, production counts as the successor of the clone's origin, and as having lost its data.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: true, retention: {} }
      - { do: cloneBacksUp }
      - { do: write, engine: apps, count: 12 }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }

- id: latest/clone-data
  says: The acceptance of a backup from a clock that is ahead also covers the later backups of a clone.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: {} }
      - { do: cloneBacksUp }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: accept }
      - { do: cloneBacksUp }

- id: reaches-health/failure-url
  says: A backup from a clock that is ahead counts as later than those of rebuilt servers, so no acceptance ends their break.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: rebuildServers, sameAddresses: false }

- id: comes-to-rest/writes
  says: A copy completes a snapshot that a killed run has left, and deletes the backup that this displaces only in its next run.
  history:
    site: servers
    seed: 4
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: copy, diesAfter: 3 }
      - { do: weeks, count: 5 }
      - { do: backUp }
      - { do: copy, diesAfter: 0 }
      - { do: backUp }
      - { do: copy, diesAfter: 2 }

- id: green-backup/lost-engine
  says: The model takes the snapshot of a failed run, and not the next backup, for a break of the whole cluster.
  history:
    site: servers
    seed: 7000032
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: apps, count: 12 }
      - { do: write, engine: apps, count: 12 }
      - { do: backUp }
      - { do: storeFull }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
      - { do: write, engine: secret, count: 12 }

- id: green-backup/lost-engine-without-retention
  says: After a move of the bucket, a backup from a clock that is behind counts as older than the accepted one, and hides its loss.
  history:
    site: servers
    seed: 8100020
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 1 }
      - { do: cloneBacksUp }
      - { do: moveBucket }
      - { do: backUp }
      - { do: disableEngines }
      - { do: write, engine: apps, count: 3 }
      - { do: accept }
      - { do: wait, minutes: 75 }
      - { do: cloneBacksUp }
      - { do: moveBucket }
      - { do: damageSnapshot, row: 0 }
      - { do: timersTogether, latencies: [1, 33, 17, 3] }
      - { do: accept }
      - { do: disableEngines }
      - { do: backUpWithWrongClock, hours: -3 }

- id: ends/busy-operator
  says: After a backup from a clock that is a year ahead, a rotation of the seal key waits and polls without end.
  history:
    site: kubernetes
    seed: 562445600
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: true, isPrepared: true, isLarge: true }
    steps:
      - { do: rotateKey, mislaysFile: false }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: followStatus, line: 1 }
      - { do: backUp }
      - { do: backUpWithWrongClock, hours: 8760 }
      - { do: rotateKey, mislaysFile: true }
      - { do: rotateKey, mislaysFile: true }
      - { do: backUp }
      - { do: setRetention, retention: {} }

- id: same-verdict/metrics-file
  says: The checker compares the last report of a deleted cluster with the status of its successor.
  history:
    site: kubernetes
    seed: 562445608
    setup:
      { members: 3, retention: { maxCount: 3 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later, losesDisk: -1 }
      - { do: write, engine: apps, count: 1 }
      - { do: followStatus, line: 0 }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: chooseFirstData }
      - { do: followStatus, line: 2 }
      - { do: loseAllVolumes }
      - { do: write, engine: secret, count: 3 }
      - { do: write, engine: apps, count: 1 }
      - { do: followStatus, line: 0 }
      - { do: operatorDown }
      - { do: chooseFirstData }
      - { do: backUpWithWrongClock, hours: -3 }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: apps, count: 1 }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: chooseFirstData }

- id: last-copy/replaced-unasked
  says: The model takes the restore of initFrom for one that a person has ordered meanwhile, and then misses the order.
  history:
    site: kubernetes
    seed: 562445591
    setup:
      {
        members: 3,
        retention: { maxCount: 1, minAgeDays: 2 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: findKeyFile }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: operatorWillDie, writes: 14 }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: backUp }
      - { do: restore, row: -1, fromCopy: false, patienceSeconds: 2 }
      - { do: chooseFirstData }
      - { do: write, engine: secret, count: 1 }
      - { do: listingLags }
      - { do: followStatus, line: 0 }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: 0 }
      - { do: createAgain }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later, losesDisk: -1 }
      - { do: restore, row: 4, fromCopy: false, patienceSeconds: 120 }
      - { do: followStatus, line: 0 }

- id: retention/age
  says: With only maxAge, a fourth upgrade deletes the backup of the first within that age.
  history:
    site: kubernetes
    seed: 810091
    setup:
      {
        members: 1,
        retention: { maxAgeDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: upgrade, strategy: RollingUpdate }
      - { do: upgrade, strategy: RollingUpdate }
      - { do: upgrade, strategy: RollingUpdate }
      - { do: upgrade, strategy: RollingUpdate }
      - { do: backUp }

- id: green-status/leaked-key
  says: The checker takes the key that was generated for an empty cluster for the successor of a leaked one.
  history:
    site: kubernetes
    seed: 810075
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: rotateKey, mislaysFile: true }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: -1 }
      - { do: wait, minutes: 6 }
      - { do: backUp }
      - { do: followStatus, line: 2 }

- id: ends/busy-operator
  says: While the cache lacks the pod of a Job that has ended, initFrom takes its report for lost, and starts over without end.
  history:
    site: kubernetes
    seed: 810083
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: cacheLags, kind: Pod, seconds: 15 }
      - { do: loseAllVolumes }
      - { do: createAgain }
      - { do: nights, count: 3 }

- id: reaches-health/MembersMissing
  says: A member with the disk of an earlier cluster stays sealed, and is only told to restart.
  history:
    site: kubernetes
    seed: 810016
    setup:
      {
        members: 3,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: damageSnapshot, row: -1 }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: 0 }
      - { do: backUpWithWrongClock, hours: -3 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: 0 }
      - { do: evictMember, member: 1 }
      - { do: write, engine: apps, count: 12 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: write, engine: secret, count: 3 }
      - { do: backUpWithWrongClock, hours: -3 }
      - { do: write, engine: apps, count: 1 }
      - { do: restartOperator }
      - { do: damageSnapshot, row: 1 }
      - { do: findKeyFile }
      - { do: followStatus, line: 1 }
      - { do: deleteSecret }
      - { do: followStatus, line: 1 }
      - { do: wait, minutes: 6 }
      - { do: write, engine: secret, count: 1 }
      - { do: rotateKey, mislaysFile: true }
      - { do: chooseFirstData }
      - { do: restartOperator }
      - { do: wait, minutes: 6 }
      - { do: listingEndsEarly }
      - { do: wait, minutes: 75 }
      - { do: write, engine: secret, count: 12 }
      - { do: followStatus, line: 0 }
      - { do: deleteSecret }
      - { do: write, engine: secret, count: 1 }
      - { do: wait, minutes: 75 }
      - { do: rotateKey, mislaysFile: false }
      - { do: restoreByExecutor, row: 0, onTerminal: true }
      - { do: write, engine: secret, count: 1 }
      - { do: rotateKey, mislaysFile: true }
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: disableEngine, engine: apps }
      - { do: write, engine: apps, count: 12 }
      - { do: nights, count: 1 }
      - { do: evictMember, member: 2 }
      - { do: backUp }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: 1 }
      - { do: damageSnapshot, row: -1 }
      - { do: restoreByExecutor, row: 0, onTerminal: false }
      - { do: backUp }

- id: reaches-health/kept-disks
  says: The key of a kept disk was never saved, and status only asks for its file.
  history:
    site: kubernetes
    seed: 810060
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: true }
    steps:
      - { do: verifyAll, asRoutine: true }
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: 0 }
      - { do: chooseFirstData }
      - { do: recover }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before, losesDisk: -1 }
      - { do: backUp }
      - { do: chooseFirstData }
      - { do: write, engine: apps, count: 12 }
      - { do: followStatus, line: 2 }

- id: reaches-health/no-condition
  says: The last good backup of an accepted break is damaged, and every copy fails.
  history:
    site: kubernetes
    seed: 810078
    setup:
      {
        members: 3,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: verifyAll, asRoutine: true }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: write, engine: apps, count: 3 }
      - { do: disableEngine, engine: secret }
      - { do: damageSnapshot, row: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: disableEngine, engine: secret }
      - { do: lifecycleRule, days: 1, onlyLarge: false }
      - { do: lifecycleRule, days: 0, onlyLarge: false }
      - { do: backUp }
      - { do: createAgain }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: apps, count: 1 }
      - { do: storeOutage }
      - { do: storeOutage }
      - { do: disableEngine, engine: apps }
      - { do: write, engine: apps, count: 12 }
      - { do: damageSnapshot, row: 1 }
      - { do: recover }
      - { do: findKeyFile }
      - { do: verifyAll, asRoutine: false }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: write, engine: apps, count: 1 }
      - { do: disableEngine, engine: apps }
      - { do: scale }
      - { do: scale }
      - { do: findKeyFile }
      - { do: storeOutage }
      - { do: backUp }
      - { do: write, engine: apps, count: 12 }
      - { do: chooseFirstData }
      - { do: lifecycleRule, days: 1, onlyLarge: true }
      - { do: backUp }
      - { do: storeOutage }
      - { do: write, engine: apps, count: 1 }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: storeOutage }
      - { do: findKeyFile }
      - { do: disableEngine, engine: apps }
      - { do: write, engine: secret, count: 1 }
      - { do: recover }
      - { do: disableEngine, engine: apps }
      - { do: write, engine: secret, count: 3 }
      - { do: chooseFirstData }
      - { do: chooseFirstData }

- id: ready/not-serving
  says: The cluster stays Ready while its leader cannot write the audit log.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: fillAuditVolume }

- id: ready/outage-by-rollout
  says: One more option on an audit device stops the only member.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: breakAuditDevice, mistake: option }
      - { do: followStatus, line: 0 }
      - { do: breakAuditDevice, mistake: prefix }

- id: ready/outage-by-rollout
  says: The only member that can lead is made to step down, and replaced.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: breakAuditDevice, mistake: volume }
      - { do: followStatus, line: 0 }
      - { do: breakAuditDevice, mistake: prefix }

- id: ready/outage-by-restore
  says: A backup is restored whose audit device writes to a volume that is gone.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: removeAuditVolume }
      - { do: restore, row: -1, fromCopy: false, patienceSeconds: 120 }

- id: ready/outage-by-restore
  says: A lost cluster starts with a backup whose audit device writes to a volume that is gone.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: removeAuditVolume }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: before, losesDisk: -1, returns: all }

- id: old-disk/serves
  says: Disks from before a blue/green upgrade or a rebuild return, and serve.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: retireDisks }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: retired }
      - { do: write, engine: secret, count: 12 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: retired }

- id: old-disk/offered-rescue
  says: Without initFrom, the disks from before a blue/green upgrade win over those after it.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: retireDisks }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: all }

- id: reaches-health/kept-disks
  says: New claims get their old folders, and the first member waits for a quorum without end.
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: folders }

- id: green-status/lost-engine-in-new-cluster
  says: The model takes the pre-restore backup of an empty cluster for a sign of a loss that comes after the restore.
  history:
    site: kubernetes
    seed: 699350083
    setup:
      { members: 1, retention: { maxCount: 3 }, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: true }
    steps:
      - { do: write, engine: apps, count: 1 }
      - { do: createAgain }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: -1, returns: retired }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: 1, returns: all }
      - { do: write, engine: secret, count: 12 }
      - { do: addAuditLog }
      - { do: followStatus, line: 2 }
      - { do: followStatus, line: 1 }
      - { do: disableEngine, engine: apps }

- id: comes-to-rest/writes
  says: If a wrong clock leaves the latest backup in doubt, the comparison of kept disks searches again without end.
  history:
    site: kubernetes
    seed: 189
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: -3 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: all }

- id: full-offer/unnamed-in-offer
  says: The checker asks for the accepted engine of a recovered secret, and not for the one that is lost now.
  history:
    site: servers
    seed: 213
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: disableEngine, engine: secret }
      - { do: recover }
      - { do: backUp }
      - { do: accept }
      - { do: disableEngine, engine: secret }

- id: full-offer/outdated-backup
  says: For an engine that shrinks, changes and then goes, the alarm names the backup in which it was largest.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 12 }
      - { do: backUp }
      - { do: shrinkEngine, engine: apps }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }

- id: quiet-loss/private-key
  says: A CA with a role loses its only key, which does not halve the engine.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addPrivateKey, type: pki }
      - { do: backUp }
      - { do: deletePrivateKey, type: pki }
      - { do: backUp }

- id: quiet-loss/most-secrets
  says: With keepLostFor, nearly all secrets go over several backups, each of which has more than half of the last.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 3, keepLostForDays: 30 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: loseSlowly, engine: apps, rounds: 5 }
      - { do: backUp }
- id: latest/clone-data-of-other-origin
  says: a restore takes the backup of a clone that has its own origin and a further server
  history:
    site: servers
    seed: 980604
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: true, retention: {}, asTest: false }
      - { do: cloneGrows }
      - { do: cloneBacksUp }
- id: last-copy/of-lost-engine
  says: the backups before an acceptance are deleted although the only later one with a lost engine is damaged
  history:
    site: servers
    seed: 981128
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: loseSlowly, engine: secret, rounds: 5 }
      - { do: accept }
      - { do: damageSnapshot, row: 0 }
      - { do: disableEngines }
      - { do: setRetention, retention: { maxCount: 1, monthly: 12 } }
- id: green-backup/vanished-backups
  says: a backup reports success, although the snapshot of one whose clock was ahead has vanished
  history:
    site: servers
    seed: 982579
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: lifecycleRule, days: 0, onlyLarge: true }
- id: full-offer/unnamed-in-offer
  says: an offer leaves out a lost engine that a killed restore had brought back after a take-over
  history:
    site: servers
    seed: 982518
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: restore, row: 1, onTerminal: true, fromCopy: false, takesOver: false, diesAfter: 0 }
      - { do: restore, row: 1, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 6 }
      - { do: disableEngines }
- id: latest/older-data
  says: recover writes a secret of a clone into production, whose later backups then have it
  history:
    site: servers
    seed: 984594
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: clone, ownOrigin: false, retention: {}, asTest: false }
      - { do: disableEngines }
      - { do: cloneBacksUp }
      - { do: recover }
- id: last-copy/of-lost-engine
  says: a take-over excuses the loss of an engine that only a later backup with a slow clock has
  history:
    site: kubernetes
    seed: 986656
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: restore, row: -1, fromCopy: false, patienceSeconds: 120 }
      - { do: setRetention, retention: { maxCount: 1 } }
      - { do: write, engine: apps, count: 1 }
      - { do: backUpWithWrongClock, hours: -3 }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
- id: latest/older-data
  says: after a move of the bucket, a restore passes over the newest backup, whose clock was ahead
  history:
    site: servers
    seed: 988797
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseSlowly, engine: secret, rounds: 2 }
      - { do: write, engine: secret, count: 1 }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: moveBucket }
- id: last-copy/of-lost-engine
  says: a checker blames retention for deleting the backup of a recovered secret, which a person had given up
  history:
    site: servers
    seed: 988192
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: disableEngine, engine: secret }
      - { do: backUp }
      - { do: recover }
      - { do: accept }
      - { do: disableEngine, engine: secret }
- id: latest/older-data
  says: after a move of the bucket, a restore passes over the newest backup, whose clock was behind
  history:
    site: servers
    seed: 990835
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: lifecycleRule, days: 0, onlyLarge: true }
      - { do: nights, count: 1 }
      - { do: write, engine: secret, count: 1 }
      - { do: accept }
      - { do: moveBucket }
      - { do: backUpWithWrongClock, hours: -3 }
- id: latest/clone-data-of-other-origin
  says: a restore with the earlier origin takes the backup of a clone, although a later backup was accepted instead
  history:
    site: servers
    seed: 992436
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: backUp }
      - { do: clone, ownOrigin: false, retention: {}, asTest: false }
      - { do: changeOrigin, onWorkstation: old }
      - { do: lifecycleRule, days: 0, onlyLarge: false }
      - { do: cloneBacksUp }

- id: ends/busy-operator
  says: Three days of hourly retries, while the store is down, are taken for a busy operator.
  history:
    site: kubernetes
    seed: 7731009
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: storeOutage }
      - { do: rotateKey, mislaysFile: false }
      - { do: changePrefix }
      - { do: nights, count: 3 }

- id: ends/busy-program
  says: Four nights with the store down and an audit volume full are taken for a busy program.
  history:
    site: kubernetes
    seed: 988134
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: storeOutage }
      - { do: fillAuditVolume }
      - { do: nights, count: 1 }
      - { do: nights, count: 3 }

- id: green-status/no-key
  says: A cluster is healthy although its listing ends before the backup that it has just started with.
  history:
    site: kubernetes
    seed: 8100548
    setup:
      {
        members: 3,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: true,
        isLarge: true,
      }
    steps:
      - { do: setRetention, retention: { maxAgeDays: 2 } }
      - { do: setRetention, retention: { maxCount: 1, monthly: 12 } }
      - { do: followStatus, line: 0 }
      - { do: removeEngine, engine: secret }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: retireDisks }
      - { do: backUp }
      - { do: repairStore }
      - { do: write, engine: apps, count: 1 }
      - { do: chooseFirstData }
      - { do: nights, count: 1 }
      - { do: repairStore }
      - { do: write, engine: secret, count: 3 }
      - { do: nights, count: 1 }
      - { do: backUp }
      - { do: write, engine: apps, count: 3 }
      - { do: verifyAll, asRoutine: false }
      - { do: repairStore }
      - { do: setRetention, retention: {} }
      - { do: nights, count: 1 }
      - { do: issueCredentials, type: ssh, count: 80 }
      - { do: backUp }
      - { do: scale }
      - { do: recover }
      - { do: listingEndsEarly }
      - { do: repairStore }
      - { do: retireDisks }
      - { do: followStatus, line: 2 }
      - { do: repairStore }
      - { do: rotateKey, mislaysFile: true }
      - { do: followStatus, line: 2 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: 0, returns: last }
      - { do: write, engine: apps, count: 12 }
      - { do: scale }
      - { do: followStatus, line: 1 }
      - { do: retireDisks }
      - { do: followStatus, line: 1 }
      - { do: repairStore }
      - { do: rotateKey, mislaysFile: false }
      - { do: chooseFirstData }

- id: last-before-loss/named
  says: A partial restore releases the backup that the alarm has named at once.
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
      - { do: restoreOnly, isNamed: true, writes: 0, diesAfter: 0 }
      - { do: backUp }

- id: green-backup/lost-engine
  says: A partial restore from an older backup ends the alarm, although the newest secret is still lost.
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 3 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: write, engine: apps, count: 12 }
      - { do: backUp }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }
      - { do: restoreOnly, isNamed: true, row: 1, writes: 0, diesAfter: 0 }
      - { do: backUp }

- id: last-before-loss/with-id
  says: The last backup with an auth method is deleted by the run that first lacks it.
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addAuthMethod }
      - { do: backUp }
      - { do: disableAuthMethod }
      - { do: backUp }

- id: quiet-loss/private-key
  says: A key is deleted and another is created, and no alarm follows.
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addPrivateKey, type: transit }
      - { do: backUp }
      - { do: replacePrivateKey, type: transit }
      - { do: backUp }

- id: full-offer/unnamed-in-offer
  says: The offer to accept a pre-restore backup does not name the engine that only this backup lacks.
  history:
    site: kubernetes
    seed: 7059
    setup:
      {
        members: 1,
        retention: { maxCount: 1, minAgeDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: cacheLags, kind: Job, seconds: 2 }
      - { do: write, engine: apps, count: 1 }
      - { do: rotateKey, mislaysFile: true }
      - { do: restoreOnly, isNamed: false, writes: 99, diesAfter: 7 }
      - { do: recover }
      - { do: backUp }
      - { do: restoreOnly, isNamed: false, row: 1, writes: 99, diesAfter: 0 }

- id: full-offer/unnamed-in-offer
  says: The offer to accept the first backup of rebuilt servers, a pre-restore one, does not name what it lacks.
  history:
    site: kubernetes
    seed: 7089
    setup:
      {
        members: 1,
        retention: { maxCount: 3, keepLostForDays: 30 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: restoreOnly, isNamed: true, row: 2, writes: 0, diesAfter: 0 }
      - { do: retireDisks }
      - { do: cacheLags, kind: StatefulSet, seconds: 2 }
      - { do: followStatus, line: 2 }
      - { do: issueCredentials, type: approle, count: 6 }
      - { do: write, engine: apps, count: 3 }
      - { do: wait, minutes: 6 }
      - { do: recover }
      - { do: backUp }
      - { do: verifyAll, asRoutine: false }
      - { do: followStatus, line: 1 }
      - { do: backUp }
      - { do: repairStore }
      - { do: findKeyFile }
      - { do: write, engine: secret, count: 12 }
      - { do: restoreOnly, isNamed: false, row: -1, writes: 4, diesAfter: 4 }
      - { do: verifyAll, asRoutine: true }
      - { do: storeFull }
      - { do: verifyAll, asRoutine: true }
      - { do: wait, minutes: 180 }
      - { do: verifyAll, asRoutine: false }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later, losesDisk: -1, returns: folders }
      - { do: issueCredentials, type: approle, count: 80 }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: 0, returns: retired }
      - { do: setRetention, retention: { maxCount: 2, monthly: 3 } }
      - { do: wait, minutes: 180 }
      - { do: write, engine: secret, count: 3 }
      - { do: write, engine: apps, count: 1 }
      - { do: createAgain }
      - { do: repairStore }
      - { do: followStatus, line: 2 }
      - { do: backUp }
      - { do: credentialsExpire, type: ssh }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: -1, returns: all }
      - { do: repairStore }
      - { do: pinBackup, row: 0 }
      - { do: repairStore }
      - { do: chooseFirstData }
      - { do: restoreOnly, isNamed: false, writes: 99, diesAfter: 0 }
- id: same-verdict/plugin-takes-other
  says: The status is from a listing that ended early, and lacks the newest backup.
  history:
    site: kubernetes
    seed: 982656
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: backUp }
      - { do: loseAllVolumes }
      - { do: pinBackup, row: 0 }
      - { do: listingEndsEarly }
      - { do: followStatus, line: 0 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before, losesDisk: -1, returns: retired }
- id: reaches-health/QuorumLost
  says: scaling up with an audit device that OpenBao refuses loses the quorum, and no printed command helps
  history:
    site: kubernetes
    seed: 984227
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: breakAuditDevice, mistake: prefix }
      - { do: scale }
- id: reaches-health/MembersMissing
  says: with an audit device that OpenBao refuses, a restore and a lost volume leave no leader and no advice
  history:
    site: kubernetes
    seed: 984287
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: breakAuditDevice, mistake: prefix }
      - { do: restore, row: -1, fromCopy: false, patienceSeconds: 120 }
      - { do: loseVolume, member: 0 }
      - { do: backUp }
- id: reaches-health/kept-disks
  says: after the namespace is lost twice, first with its volumes kept, the printed commands do not unseal the members
  history:
    site: kubernetes
    seed: 984147
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: -1, returns: all }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: -1, returns: all }
- id: reaches-health/failure-url
  says: a backup of an earlier origin that is dated ahead passes for a shared folder, and no acceptance ends that
  history:
    site: servers
    seed: 988434
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: changeOrigin, onWorkstation: old }
      - { do: rebuildServers, sameAddresses: false }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: rebuildServers, sameAddresses: false }
- id: reaches-health/SourceUnusable
  says: when all volumes are lost and the only backup of kind manual is damaged, no printed command helps
  history:
    site: kubernetes
    seed: 988826
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: restoreByExecutor, row: 1, onTerminal: true }
      - { do: damageSnapshot, row: -1 }
      - { do: loseAllVolumes }
- id: comes-to-rest/writes
  says: after a backup dated ahead and a restore, a copy takes the restored backup only in its second run
  history:
    site: servers
    seed: 990307
    setup: { members: 1, retention: {}, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: restore, row: 4, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 0 }
- id: full-offer/unnamed-in-offer
  says: after a rebuild and a restore, the offer to accept a backup dated behind does not name a lost engine
  history:
    site: servers
    seed: 993462
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: rebuildServers, sameAddresses: false }
      - { do: restore, row: -1, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 0 }
      - { do: disableEngine, engine: secret }
      - { do: backUpWithWrongClock, hours: -3 }
- id: no-busy-loop/writes
  says: initFrom finds no backup under a new prefix beside folders of retired disks, and starts and removes its member without end
  history:
    site: kubernetes
    seed: 8100446
    setup:
      { members: 3, retention: { maxCount: 1 }, hasCopy: true, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: followStatus, line: 1 }
      - { do: write, engine: secret, count: 12 }
      - { do: retireDisks }
      - { do: retireDisks }
      - { do: retireDisks }
      - { do: backUp }
      - { do: changePrefix }
      - { do: removeEmptyEngine }
      - { do: verifyAll, asRoutine: false }
      - { do: loseAllVolumes }
      - { do: recover }
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: retireDisks }
      - { do: write, engine: secret, count: 12 }
      - { do: deleteSecret }
      - { do: credentialsExpire, type: ssh }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: folders }
- id: old-backups-named/by-recover
  says: after an upgrade, recover does not name the earlier prefix, since the simulated sandbox has another version
  history:
    site: kubernetes
    seed: 8100183
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: recover }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: followStatus, line: 1 }
      - { do: followStatus, line: 2 }
      - { do: upgrade, strategy: RollingUpdate }
      - { do: nights, count: 3 }
      - { do: verifyAll, asRoutine: false }
      - { do: followStatus, line: 1 }
      - { do: backUp }
      - { do: changePrefix }
      - { do: followStatus, line: 1 }
      - { do: nights, count: 1 }
      - { do: chooseFirstData }
      - { do: verifyAll, asRoutine: true }
      - { do: write, engine: apps, count: 3 }
      - { do: write, engine: apps, count: 3 }
      - { do: recover }
      - { do: backUp }
      - { do: deleteSecret }
      - { do: chooseFirstData }
      - { do: chooseFirstData }
      - { do: nights, count: 1 }
      - { do: backUp }
      - { do: loseKeySecret }
      - { do: recover }
- id: reaches-health/NoBackup
  says: after a new prefix and the loss of the only volume, the person passes over the retired disk with the data
  history:
    site: kubernetes
    seed: 8100341
    setup:
      {
        members: 1,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: true,
      }
    steps:
      - { do: write, engine: apps, count: 1 }
      - { do: retireDisks }
      - { do: disableEngines }
      - { do: nights, count: 3 }
      - { do: fillAuditVolume }
      - { do: createAgain }
      - { do: addEmptyEngine }
      - { do: lifecycleRule, days: 0, onlyLarge: false }
      - { do: restore, row: -1, fromCopy: true, patienceSeconds: 120 }
      - { do: write, engine: apps, count: 1 }
      - { do: nights, count: 3 }
      - { do: changePrefix }
      - { do: lifecycleRule, days: 0, onlyLarge: false }
      - { do: addAuditLog }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: write, engine: secret, count: 12 }
      - { do: wait, minutes: 180 }
      - { do: repairStore }
      - { do: restoreByExecutor, row: 2, onTerminal: false }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: loseVolume, member: 2 }
- id: full-offer/unnamed-in-offer
  says: after a restore of the backup of servers that were since rebuilt, the offer does not name a lost engine
  history:
    site: servers
    seed: 20906
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: restore, row: 2, onTerminal: false, fromCopy: false, takesOver: true, diesAfter: 0 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: backUp }
      - { do: backUp }
      - { do: restore, row: 2, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 0 }
      - { do: disableEngines }
- id: reaches-health/failure-url
  says: after two rebuilds and two backups dated ahead, no printed command ends the alarm
  history:
    site: servers
    seed: 20268
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: rebuildServers, sameAddresses: false }
      - { do: write, engine: secret, count: 1 }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: backUp }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: rebuildServers, sameAddresses: false }
- id: green-backup/lost-engine
  says: a take-over excuses the loss of an engine that a later restore has brought back
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 30 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: restore, row: 1, onTerminal: false, fromCopy: false, takesOver: true, diesAfter: 0 }
      - { do: rebuildServers, sameAddresses: true }
      - { do: restore, row: 0, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 0 }
      - { do: disableEngine, engine: secret }
- id: reaches-health/MemberStuck
  says: a kept disk with the cluster's ID and another Raft log stays behind, and no printed command helps
  history:
    site: kubernetes
    seed: 123277
    setup:
      {
        members: 3,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: rotateKey, mislaysFile: true }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before, losesDisk: 0, returns: last }
      - { do: damageSnapshot, row: -1 }
      - { do: wait, minutes: 75 }
      - { do: followStatus, line: 1 }
      - { do: findKeyFile }
      - { do: followStatus, line: 1 }
      - { do: backUp }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: -1, returns: all }
      - { do: write, engine: apps, count: 12 }
      - { do: createAgain }
      - { do: rotateKey, mislaysFile: false }
      - { do: backUp }
- id: comes-to-rest/writes
  says: a healthy cluster writes its status because Kubernetes has cleaned up a Job
  history:
    site: kubernetes
    seed: 30542038
    setup:
      { members: 3, retention: { maxAgeDays: 2 }, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 12 }
      - { do: wait, minutes: 180 }
      - { do: verifyAll, asRoutine: true }
      - { do: storeOutage }
      - { do: setRetention, retention: { maxCount: 1, minAgeDays: 2 } }
      - { do: listingLags }
      - { do: write, engine: secret, count: 3 }
      - { do: retireDisks }
      - { do: backUp }
      - { do: nights, count: 3 }
- id: retention/month
  says: a retention that was set while the operator is down counts before it has reached the CronJob
  history:
    site: kubernetes
    seed: 1260187
    setup:
      { members: 3, retention: { maxCount: 3 }, hasCopy: true, isVersioned: true, isPrepared: true, isLarge: false }
    steps:
      - { do: credentialsExpire, type: approle }
      - { do: write, engine: secret, count: 12 }
      - { do: nights, count: 1 }
      - { do: limitRights, without: [list, read, delete] }
      - { do: verifyAll, asRoutine: false }
      - { do: write, engine: secret, count: 12 }
      - { do: operatorDown }
      - { do: verifyAll, asRoutine: false }
      - { do: backUp }
      - { do: repairStore }
      - { do: setRetention, retention: { maxCount: 1 } }
      - { do: setRetention, retention: { maxCount: 2, monthly: 3 } }
      - { do: recover }
      - { do: nights, count: 1 }

- id: last-before-loss/with-id
  says: The last backup with a lost auth method is damaged, and the sound one before it is deleted.
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 3 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addAuthMethod }
      - { do: backUp }
      - { do: backUp }
      - { do: disableAuthMethod }
      - { do: backUp }
      - { do: damageSnapshot, row: 1 }
      - { do: backUp }
      - { do: backUp }
      - { do: backUp }

- id: reaches-health/kept-disks
  says: The seal key of the newest backups was never saved, and goes with the namespace.
  history:
    site: kubernetes
    seed: 1260221
    setup:
      {
        members: 1,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later, losesDisk: -1, returns: folders }
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: followStatus, line: 2 }
      - { do: backUp }
      - { do: recover }
      - { do: shrinkEngine, engine: secret }
      - { do: operatorDown }
      - { do: followStatus, line: 0 }
      - { do: followStatus, line: 1 }
      - { do: backUp }
      - { do: restore, row: 1, fromCopy: true, patienceSeconds: 2 }
      - { do: restore, row: 1, fromCopy: false, patienceSeconds: 120 }
      - { do: operatorWillDie, writes: 15 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: last }

- id: reaches-health/Undecided
  says: After an empty start, status offers a restore before it says that this restore waits for a volume.
  history:
    site: kubernetes
    seed: 534588489
    setup:
      {
        members: 3,
        retention: { maxCount: 1, monthly: 12 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: restoreOnly, isNamed: true, writes: 0, diesAfter: 0 }
      - { do: disableEngines }
      - { do: backUp }
      - { do: createAgain }
      - { do: backUpAndDie, writes: 6 }
      - { do: removeEngine, engine: secret }
      - { do: evictMember, member: 2 }
      - { do: retireDisks }
      - { do: removeAuditVolume }
      - { do: write, engine: secret, count: 1 }
      - { do: deleteSecret }
      - { do: verifyAll, asRoutine: false }
      - { do: write, engine: apps, count: 12 }
      - { do: write, engine: apps, count: 3 }
      - { do: pinBackup, row: 0 }
      - { do: removeEngine, engine: apps }
      - { do: restartOperator }
      - { do: restore, row: -1, fromCopy: true, patienceSeconds: 120 }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later, losesDisk: -1, waits: true, returns: last }
      - { do: backUpAndDie, writes: 4 }
      - { do: retireDisks }
      - { do: backUpAndDie, writes: 7 }
      - { do: followStatus, line: 1 }
      - { do: followStatus, line: 1 }
      - { do: lifecycleRule, days: 1, onlyLarge: true }
      - { do: repairStore }

- id: last-before-loss/with-id
  says: A prune with keepLostFor deletes the last backup of an open alarm.
  history:
    site: servers
    seed: 1
    setup:
      { members: 1, retention: { maxCount: 2 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addPrivateKey, type: transit }
      - { do: backUp }
      - { do: deletePrivateKey, type: transit }
      - { do: backUp }
      - { do: backUp }
      - { do: backUpWithOtherPeriod, days: 0, afterDays: 3 }
      - { do: pruneWithOtherPeriod, days: 1, afterDays: 0 }

- id: kept-date/deleted
  says: One backup without keepLostFor cuts a longer period to 30 days.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 90 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: addAuthMethod }
      - { do: backUp }
      - { do: disableAuthMethod }
      - { do: backUp }
      - { do: backUpWithOtherPeriod, days: 0, afterDays: 35 }

- id: kept-date/earlier
  says: One backup with a shorter keepLostFor moves the end of a period.
  history:
    site: servers
    seed: 1
    setup:
      {
        members: 1,
        retention: { maxCount: 1, keepLostForDays: 90 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: addAuthMethod }
      - { do: backUp }
      - { do: disableAuthMethod }
      - { do: backUp }
      - { do: backUpWithOtherPeriod, days: 1, afterDays: 0 }

- id: latest/clone-data-of-other-origin
  says: latest takes a clone that makes the first backup with the new origin of production
  history:
    site: servers
    seed: 77
    setup:
      {
        members: 1,
        retention: { maxCount: 2, monthly: 3 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 1 }
      - { do: backUp }
      - { do: changeOrigin, onWorkstation: new }
      - { do: clone, ownOrigin: false, retention: {}, asTest: false }
      - { do: cloneBacksUp }

- id: last-before-loss/with-id
  says: The last backup with an engine is deleted, since a clock that was behind has dated it before an older one.
  history:
    site: servers
    seed: 19700121
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: backUpWithWrongClock, hours: -3 }
      - { do: disableEngine, engine: apps }
      - { do: backUp }

- id: kept-date/earlier
  says: Two losses keep one backup, and a restore ends the one with the later date.
  history:
    site: servers
    seed: 67870660
    setup:
      {
        members: 1,
        retention: { maxCount: 1, minAgeDays: 2 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: storeOutage }
      - { do: backUp }
      - { do: setRetention, retention: { maxCount: 3, keepLostForDays: 30 } }
      - { do: addEmptyEngine }
      - { do: storeOutage }
      - { do: testRestore, row: 1 }
      - { do: addPrivateKey, type: ssh }
      - { do: verifyAll, asRoutine: true }
      - { do: write, engine: apps, count: 1 }
      - { do: backUpWithOtherPeriod, days: 90, afterDays: 0 }
      - { do: removeNamespaces }
      - { do: backUpWithOtherPeriod, days: 90, afterDays: 0 }
      - { do: deletePrivateKey, type: ssh }
      - { do: restoreOnly, isNamed: false, writes: 4, diesAfter: 4 }
      - { do: backUp }
      - { do: restoreOnly, isNamed: false, row: -1, writes: 4, diesAfter: 0 }
      - { do: backUp }
      - { do: backUp }
      - { do: restoreOnly, isNamed: true, row: -1, writes: 3, diesAfter: 0 }
