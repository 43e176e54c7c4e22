# The open faults of the product, each with a short history. See docs/contributing/simulation.md.
# Play one: make simulate REPLAY=ID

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
