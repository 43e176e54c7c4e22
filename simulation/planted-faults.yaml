# Faults that are put into the product's source, each with the violation that has to follow. See docs/contributing/simulation.md.
# Play them: make simulate REPLAY=planted

- id: latest/older-data
  says: Latest is the oldest backup.
  plant:
    file: history/latest.ts
    replace: return newestBackup(own, now) ?? newestBackup(eligible, now);
    with: return eligible[0];
  history:
    site: servers
    seed: 1
    setup:
      &keepsAll { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps: [{ do: backUp }, { do: write, engine: secret, count: 1 }, { do: backUp }]

- id: latest/refused
  says: Latest always refuses.
  plant:
    file: executor/repository/select.ts
    replace: if (found === undefined) throw new LatestRefused(
    with: if (found !== null) throw new LatestRefused(
  history: { site: servers, seed: 1, setup: *keepsAll, steps: [{ do: backUp }] }

- id: last-copy/no-undo
  says: Without a terminal, a restore makes no backup first.
  plant:
    file: executor/cli/commands/restore.ts
    replace: 'backUp: options.skipBackup === true ?'
    with: 'backUp: !process.stdin.isTTY ?'
  history:
    site: servers
    seed: 1
    setup: *keepsAll
    steps:
      - { do: backUp }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 0, onTerminal: false, fromCopy: false, takesOver: false, diesAfter: 0 }

- id: retention/pin
  says: Retention ignores pins.
  plant:
    file: history/retention-rules.ts
    replace: const { pinned = [], minAge = 0 } = limits;
    with: const [pinned, { minAge = 0 }] = [[], limits];
  history:
    site: servers
    seed: 1
    setup:
      &keepsOne {
        members: 1,
        retention: { maxCount: 1 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps: [{ do: backUp }, { do: pinBackup, row: 0 }, { do: backUp }]

- id: retention/min-age
  says: Retention ignores minAge.
  plant:
    file: history/retention-rules.ts
    replace: return minAge > 0 &&
    with: return minAge < 0 &&
  history:
    site: servers
    seed: 1
    setup: *keepsAll
    steps: [{ do: setRetention, retention: { maxCount: 1, minAgeDays: 2 } }, { do: backUp }, { do: backUp }]

- id: last-copy/of-lost-engine
  says: No loss of an engine is noticed.
  plant: { file: history/content-breaks.ts, replace: LOST = 0.5, with: LOST = 0 }
  history:
    site: servers
    seed: 1
    setup: *keepsOne
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: backUp }

- id: no-alarm/backup-failure-url
  says: An engine that has not doubled counts as lost.
  plant: { file: history/content-breaks.ts, replace: LOST = 0.5, with: LOST = 2 }
  history: { site: servers, seed: 1, setup: *keepsOne, steps: [{ do: backUp }, { do: backUp }] }

- id: no-crash/backup
  says: A backup ends with an error that nothing expects.
  plant:
    file: archive/manifest.ts
    replace: 'entries: [...entries],'
    with: 'entries: [...entries.missing],'
  history: { site: servers, seed: 1, setup: *keepsAll, steps: [{ do: backUp }] }

- id: same-verdict/exit-code
  says: The executor always exits with 0.
  plant:
    file: main/backup-executor.ts
    replace: process.exitCode = await runCommand(
    with: await runCommand(
  history: { site: servers, seed: 1, setup: *keepsAll, steps: [{ do: storeOutage }, { do: backUp }] }

- id: green-backup/unlisted
  says: A run does not look for its backup in the listing.
  plant:
    file: executor/repository/unlisted.ts
    replace: if (shows(listing, key) ||
    with: if (true ||
  history:
    site: servers
    seed: 149
    setup:
      { members: 1, retention: { maxCount: 1 }, hasCopy: false, isVersioned: true, isPrepared: false, isLarge: false }
    steps: [{ do: listingEndsEarly }, { do: weeks, count: 2 }, { do: backUp }]

- id: reaches-health/failure-url
  says: An acceptance ends no hold.
  plant:
    file: history/lineage.ts
    replace: const { key, rest } = parts.reduce(
    with: const { key, rest } = [Object.fromEntries([['rest', lineage]])].reduce(
  history:
    site: servers
    seed: 1
    setup: *keepsOne
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }

- id: comes-to-rest/writes
  says: Each run of prune writes a record, also of nothing.
  plant:
    file: executor/operations/prune/prune.ts
    replace: if (keys.length > 0) await
    with: await
  history: { site: servers, seed: 1, setup: *keepsOne, steps: [{ do: backUp }] }

- id: no-busy-loop/writes
  says: The status differs after each reconcile.
  plant:
    file: controller/cluster/status.ts
    replace: 'observedGeneration: generation,'
    with: 'observedGeneration: (before.observedGeneration ?? 0) + 1,'
  history: { site: kubernetes, seed: 1, setup: *keepsAll, steps: [] }

- id: last-key/deleted
  says: The operator deletes the seal key in place of the Secret of the set-up.
  plant:
    file: controller/cluster/bootstrap-secret.ts
    replace: secrets.reload(names.bootstrap)
    with: secrets.reload(names.unsealKey)
  history: { site: kubernetes, seed: 1, setup: *keepsAll, steps: [] }

- id: one-cluster/two-leaders
  says: All members start before the first has set the cluster up.
  plant:
    file: controller/cluster/act.ts
    replace: 'return { replicas: 1,'
    with: 'return { replicas: ctx.spec.replicas,'
  history:
    site: kubernetes
    seed: 1
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps: []

- id: green-status/no-backup-after-start
  says: An operator that has started does not list the bucket.
  plant:
    file: controller/cluster/backup/inventory.ts
    replace: 'isStale: untilListingAfterStart(ctx, status) <= 0,'
    with: 'isStale: false,'
  history:
    site: kubernetes
    seed: 1
    setup: *keepsAll
    steps: [{ do: lifecycleRule, days: 0, onlyLarge: false }, { do: restartOperator }]

- id: old-backups-named/by-recover
  says: The status forgets an earlier prefix.
  plant:
    file: health/history.ts
    replace: earlierTargetsOf(before, target);
    with: undefined;
  history:
    site: kubernetes
    seed: 1
    setup: *keepsAll
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: backUp }
      - { do: deleteSecret }
      - { do: changePrefix }
      - { do: recover }

- id: backups-resume/not-retried
  says: A failed backup is never repeated.
  plant:
    file: controller/cluster/backup/retry.ts
    replace: if (now < time ||
    with: if (now > 0 ||
  history:
    site: kubernetes
    seed: 1
    setup: *keepsAll
    steps: [{ do: storeOutage }, { do: nights, count: 1 }, { do: repairStore }, { do: wait, minutes: 180 }]

- id: full-offer/unnamed-in-offer
  says: An offer to accept names only the largest loss.
  plant:
    file: history/retention-holds.ts
    replace: 'key: newest.key, losses,'
    with: 'key: newest.key, losses: losses.slice(0, 1),'
  history:
    site: servers
    seed: 1
    setup: *keepsAll
    steps:
      - { do: write, engine: secret, count: 3 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: disableEngines }
      - { do: backUp }

- id: ready/not-serving
  says: The leader is probed only when something else starts a reconcile.
  plant:
    file: controller/run/leader-changes.ts
    replace: const POLL_INTERVAL_MS = 30_000;
    with: const POLL_INTERVAL_MS = 3_600_000;
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: fillAuditVolume }

- id: ready/outage-by-rollout
  says: A change of an audit device is not checked.
  plant:
    file: controller/cluster/audit-changes.ts
    replace: if (stored === undefined) return;
    with: if (stored !== null) return;
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: breakAuditDevice, mistake: option }

- id: ready/outage-by-restore
  says: A restore ignores the audit devices of its backup.
  plant:
    file: controller/restore/audit.ts
    replace: if (devices.length === 0) return undefined;
    with: if (devices.length >= 0) return undefined;
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: removeAuditVolume }
      - { do: restore, row: -1, fromCopy: false, patienceSeconds: 120 }

- id: old-disk/offered-rescue
  says: No backup is ever ahead of a disk.
  plant:
    file: controller/cluster/disk-check/compare.ts
    replace: if (madeBy !== undefined &&
    with: if (madeBy !== undefined ||
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: retireDisks }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: retired }

- id: disks-named/passed-over
  says: The advice on a choice of data leaves out the unused disks.
  plant:
    file: advice/on-unused-disks.ts
    replace: if (disks.unused.length === 0)
    with: if (disks.unused.length >= 0)
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: retireDisks }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after, losesDisk: -1, returns: retired }

- id: old-disk/serves
  says: No backup is ever ahead of a disk, not even of one that can lead.
  plant:
    file: controller/cluster/disk-check/compare.ts
    replace: if (madeBy !== undefined &&
    with: if (madeBy !== undefined ||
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

- id: quiet-loss/private-key
  says: Private keys are not compared.
  plant: { file: history/engine-changes.ts, replace: "['keys', 'identities',", with: "['identities'," }
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: addPrivateKey, type: pki }
      - { do: backUp }
      - { do: deletePrivateKey, type: pki }
      - { do: backUp }

- id: last-copy/lost-write
  says: A partial restore takes no notice of a few later writes.
  plant:
    file: executor/operations/partial-restore/later-writes.ts
    replace: 'return { checkEarly, examine, checkLast,'
    with: 'return { checkEarly() {}, async examine() {}, checkLast: (entries) => entries > 9 && checkLast(entries),'
  history:
    site: servers
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: disableEngine, engine: apps }
      - { do: restoreOnly, isNamed: true, writes: 4, diesAfter: 0 }

- id: last-before-loss/with-id
  says: An alarm keeps no backup.
  plant: { file: history/retention.ts, replace: "['LostData', (key) => withData.has(key)],", with: '/* Nothing. */' }
  history:
    site: servers
    seed: 1
    setup: *keepsOne
    steps:
      - { do: addPrivateKey, type: pki }
      - { do: backUp }
      - { do: deletePrivateKey, type: pki }
      - { do: backUp }

- id: kept-date/earlier
  says: No period is stored.
  plant:
    file: history/retention.ts
    replace: '...(newPeriods.length > 0 && { newPeriods }),'
    with: ''
  history:
    site: servers
    seed: 1
    setup: *keepsOne
    steps:
      - { do: addAuthMethod }
      - { do: backUp }
      - { do: disableAuthMethod }
      - { do: backUpWithOtherPeriod, days: 90, afterDays: 0 }
      - { do: backUp }
      - { do: backUp }

- id: roll-back/owns-spec
  says: A roll-back leaves the fields of the new resource to the plugin.
  plant:
    file: kubectl/commands/roll-back/recreate.ts
    replace: 'managedFields: restoredOwners(managedFields, present),'
    with: ''
  history:
    site: kubernetes
    seed: 1
    setup: *keepsAll
    steps: [{ do: rollBack, strategy: RollingUpdate, stopsAfter: 0, how: kill, isSynced: false }]

- id: current-conditions/old-generation
  says: A condition keeps the generation at which it was first found.
  plant:
    file: kube/conditions.ts
    replace: 'observedGeneration: look.generation,'
    with: 'observedGeneration: old?.observedGeneration ?? look.generation,'
  history:
    site: kubernetes
    seed: 1
    setup: *keepsAll
    steps: [{ do: scale }]
