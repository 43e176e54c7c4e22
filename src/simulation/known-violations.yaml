# The open faults of the product, each with a short history. See docs/contributing/simulation.md.
# Play one: make simulate REPLAY=ID

- id: ends/busy-operator
  says: After a backup from a clock that is a year ahead, a rotation of the seal key waits and polls without end.
  needs: [backUpWithWrongClock, rotateKey]
  history:
    site: kubernetes
    seed: 562445600
    setup:
      {
        members: 1,
        retention: { maxCount: 1 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: true,
        isLarge: true,
      }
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
  needs: [[loseVolume, loseAllVolumes]]
  history:
    site: kubernetes
    seed: 562445608
    setup:
      {
        members: 3,
        retention: { maxCount: 3 },
        hasCopy: true,
        isVersioned: false,
        isPrepared: false,
        isLarge: false,
      }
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
  needs: [loseNamespace, restore]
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

- id: no-crash/rehearse
  says: The simulation has no sandbox for the executor of 0.1.0.
  needs: [pinExecutor, rotateKey]
  history:
    site: kubernetes
    seed: 562445588
    setup:
      {
        members: 1,
        retention: { maxCount: 1 },
        hasCopy: false,
        isVersioned: true,
        isPrepared: false,
        isLarge: false,
      }
    steps:
      - { do: lifecycleRule, days: 1, onlyLarge: true }
      - { do: setRetention, retention: { maxCount: 1, minAgeDays: 2 } }
      - { do: repairStore }
      - { do: backUpWithWrongClock, hours: 8760 }
      - { do: pinExecutor, release: 1 }
      - { do: setRetention, retention: { maxCount: 3 } }
      - { do: findKeyFile }
      - { do: createAgain }
      - { do: write, engine: apps, count: 3 }
      - { do: backUp }
      - { do: wait, minutes: 180 }
      - { do: write, engine: secret, count: 1 }
      - { do: restore, row: 2, fromCopy: false, patienceSeconds: 120 }
      - { do: chooseFirstData }
      - { do: restore, row: 4, fromCopy: true, patienceSeconds: 2 }
      - { do: findKeyFile }
      - { do: wait, minutes: 75 }
      - { do: backUp }
      - { do: rotateKey, mislaysFile: false }
