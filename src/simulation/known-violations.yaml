# The open faults of the product, each with a short history. See docs/simulation.md.
# Play one: make simulate REPLAY=retention/month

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
