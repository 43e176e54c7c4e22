# The open faults of the product, each with a short history. See docs/simulation.md.
# Play one: make simulate REPLAY=retention/month

- id: one-cluster/two-leaders
  says: Kept disks and new ones form two clusters behind one Service.
  needs: [loseNamespace]
  history:
    site: kubernetes
    seed: 174
    setup:
      { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before }
      - { do: loseAllVolumes }

- id: green-status/leaked-key
  says: A key file that is found late leaves the data under the leaked key, and status is healthy.
  needs: [rotateKey, findKeyFile]
  history:
    site: kubernetes
    seed: 1
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: rotateKey, mislaysFile: true }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }
      - { do: chooseFirstData }
      - { do: findKeyFile }

- id: reaches-health/DataMissing
  says: When the volumes are lost, no command that status prints leads back.
  needs: [[loseVolume, loseAllVolumes]]
  history:
    site: kubernetes
    seed: 186
    setup:
      {
        members: 1,
        retention: { monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: true,
        isLarge: true,
      }
    steps:
      - { do: loseVolume, member: 0 }

- id: reaches-health/kept-disks
  says: Kept disks do not start again after the namespace is lost.
  needs: [loseNamespace]
  history:
    site: kubernetes
    seed: 45
    setup:
      {
        members: 1,
        retention: { maxCount: 3 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: later }

- id: reaches-health/MembersMissing
  says: After a second loss of the namespace, members on kept disks never join, and no printed command helps.
  needs: [loseNamespace]
  history:
    site: kubernetes
    seed: 26
    setup:
      {
        members: 3,
        retention: { maxAgeDays: 2 },
        hasCopy: true,
        isVersioned: true,
        isPrepared: false,
        isLarge: true,
      }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: before }
      - { do: damageSnapshot, row: 1 }
      - { do: verifyAll, asRoutine: false }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }

- id: reaches-health/Undecided
  says: After two losses of the namespace, the printed commands never end the hold for a predecessor's backups.
  needs: [loseNamespace]
  history:
    site: kubernetes
    seed: 61
    setup:
      {
        members: 1,
        retention: { monthly: 12 },
        hasCopy: false,
        isVersioned: false,
        isPrepared: false,
        isLarge: true,
      }
    steps:
      - { do: loseNamespace, keepsVolumes: false, loadsKey: later }
      - { do: changePrefix }
      - { do: loseNamespace, keepsVolumes: false, loadsKey: after }

- id: reaches-health/MemberStuck
  says: After kept disks and a start with initFrom, a rotation of the seal key or an upgrade leaves a member stuck, and no printed command helps.
  needs: [loseNamespace, [rotateKey, upgrade]]
  history:
    site: kubernetes
    seed: 391
    setup:
      {
        members: 3,
        retention: { monthly: 12 },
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
  needs: [[loseNamespace, storeOutage]]
  history:
    site: kubernetes
    seed: 800038
    setup: { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: true, isLarge: false }
    steps:
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }

- id: one-cluster/old-disks
  says: After a start with initFrom, the kept disks of the other members replace the restored data.
  needs: [loseNamespace]
  history:
    site: kubernetes
    seed: 1
    setup:
      { members: 3, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: write, engine: apps, count: 3 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: createAgain }

- id: last-copy/no-disk
  says: After kept disks and a start with initFrom, scaling down leaves no disk with the live data.
  needs: [loseNamespace, createAgain, scale]
  history:
    site: kubernetes
    seed: 546009755
    setup:
      { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: scale }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: createAgain }
      - { do: write, engine: apps, count: 3 }
      - { do: loseNamespace, keepsVolumes: true, loadsKey: after }
      - { do: write, engine: apps, count: 3 }
      - { do: scale }
