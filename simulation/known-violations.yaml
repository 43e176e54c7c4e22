# The open faults of the product, each with a short history. See docs/contributing/simulation.md.
# Play one: make simulate REPLAY=ID

- id: reaches-health/QuorumLost
  says: scaling up with an audit device that OpenBao refuses loses the quorum, and no printed command helps
  needs: [breakAuditDevice, scale]
  history:
    site: kubernetes
    seed: 984227
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: breakAuditDevice, mistake: prefix }
      - { do: scale }
- id: reaches-health/MembersMissing
  says: with an audit device that OpenBao refuses, a restore and a lost volume leave no leader and no advice
  needs: [breakAuditDevice, restore, loseVolume]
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
  needs: [loseNamespace]
  history:
    site: kubernetes
    seed: 984147
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later, losesDisk: -1, returns: all }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after, losesDisk: -1, returns: all }
- id: reaches-health/failure-url
  says: a backup of an earlier origin that is dated ahead passes for a shared folder, and no acceptance ends that
  needs: [backUpWithWrongClock, changeOrigin, rebuildServers]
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
  needs: [restoreByExecutor, damageSnapshot, loseAllVolumes]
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
  needs: [backUpWithWrongClock, restore]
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
- id: latest/older-data
  says: recover writes the secret of a clone whose manifest, of the first release, names no members
  needs: [backUpWithWrongClock, pinExecutor, cloneBacksUp, recover]
  history:
    site: servers
    seed: 992063
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: storeFull }
      - { do: pinExecutor, release: 0 }
      - { do: storeFull }
      - { do: write, engine: secret, count: 1 }
      - { do: disableEngine, engine: secret }
      - { do: clone, ownOrigin: false, retention: {}, asTest: false }
      - { do: cloneBacksUp }
      - { do: recover }
- id: full-offer/unnamed-in-offer
  says: after a rebuild and a restore, the offer to accept a backup dated behind does not name a lost engine
  needs: [rebuildServers, restore, disableEngine, backUpWithWrongClock]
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
  needs: [retireDisks, changePrefix, loseNamespace]
  history:
    site: kubernetes
    seed: 8100446
    setup:
      { members: 3, retention: { maxCount: 1 }, hasCopy: true, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: followStatus, line: 1 }
      - { do: write, engine: secret, count: 12 }
      - { do: pinExecutor, release: 1 }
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
  says: recover refuses for lack of the seal key, and does not name the earlier prefix
  needs: [changePrefix, loseKeySecret, recover]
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
  says: after a new prefix and the loss of the only volume, no printed command leads to the copy
  needs: [changePrefix, loseVolume, lifecycleRule]
  history:
    site: kubernetes
    seed: 8100341
    setup:
      { members: 1, retention: { monthly: 12 }, hasCopy: true, isVersioned: false, isPrepared: false, isLarge: true }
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
- id: comes-to-rest/writes
  says: after backups of a pinned earlier executor and a removed engine, a later run still writes the record of a kept loss
  needs: [pinExecutor, removeEngine]
  history:
    site: servers
    seed: 20400
    setup:
      {
        members: 1,
        retention: { maxCount: 3, keepLostForDays: 30 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: write, engine: secret, count: 12 }
      - { do: pinExecutor, release: 3 }
      - { do: write, engine: apps, count: 1 }
      - { do: backUp }
      - { do: removeEngine, engine: apps }
      - { do: nights, count: 1 }
      - { do: backUp }
      - { do: nights, count: 3 }
- id: full-offer/unnamed-in-offer
  says: after a restore of the backup of servers that were since rebuilt, the offer does not name a lost engine
  needs: [rebuildServers, restore, disableEngines]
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
- id: green-backup/lost-engine
  says: a backup reports success without an engine that only a backup of the first release, dated ahead, has
  needs: [pinExecutor, backUpWithWrongClock, disableEngine]
  history:
    site: servers
    seed: 20670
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
      - { do: pinExecutor, release: 0 }
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: disableEngine, engine: secret }
- id: reaches-health/failure-url
  says: after two rebuilds and two backups dated ahead, no printed command ends the alarm
  needs: [backUpWithWrongClock, rebuildServers]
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
