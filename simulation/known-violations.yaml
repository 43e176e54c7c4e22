# The open faults of the product, each with a short history. See docs/contributing/simulation.md.
# Play one: make simulate REPLAY=ID

- id: green-backup/vanished-backups
  says: a backup reports success, although 0104T120015-scheduled vanished
  needs: [backUpWithWrongClock, lifecycleRule]
  history:
    site: servers
    seed: 982579
    setup: { members: 1, retention: {}, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false }
    steps:
      - { do: backUpWithWrongClock, hours: 3 }
      - { do: lifecycleRule, days: 0, onlyLarge: true }
- id: full-offer/unnamed-in-offer
  says: the offer to accept 0104T090226-scheduled does not name secret/ (0c97bfcb)
  needs: [restore, disableEngines]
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
- id: same-verdict/plugin-takes-other
  says: plugin takes 0104T090100-manual, but verify latest takes 0104T090345-manual
  needs: [loseAllVolumes, pinBackup, listingEndsEarly, followStatus, loseNamespace]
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
