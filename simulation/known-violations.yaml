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
