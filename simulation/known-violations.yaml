# The open faults of the product, each with a short history. See docs/contributing/simulation.md.
# Play one: make simulate REPLAY=ID

- id: latest/clone-data-of-other-origin
  says: latest takes a clone that makes the first backup with the new origin of production
  needs: [changeOrigin, cloneBacksUp]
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
- id: reaches-health/kept-disks
  says: if the seal key of the newest backups was never saved, status offers no older backup that a saved key opens
  needs: [loseNamespace, operatorDown, followStatus]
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
