name: OpenBao versions

on:
  push:
    branches: [main]
  pull_request:
    paths: [.github/workflows/versions.yml]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: versions-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

jobs:
  openbao:
    strategy:
      fail-fast: false
      matrix:
        # Each supported minor version, and the two before them, whose clusters still have to run and to be upgraded.
        # Tests run `version` and upgrade clusters to `next`.
        include:
          - { version: 2.4.4, next: 2.5.5 }
          # Members of 2.5 and of 2.6.0 to 2.6.2 lose each other's heartbeats.
          - { version: 2.5.5, next: 2.6.6 }
          - { version: 2.6.6, next: 2.7.4 }
          # The newest minor version has no successor, so it is upgraded by a patch.
          - { version: 2.7.3, next: 2.7.4 }
    uses: ./.github/workflows/servers.yml
    with:
      name: ${{ matrix.version }}
      image: openbao/openbao:${{ matrix.version }}
      next-image: openbao/openbao:${{ matrix.next }}
