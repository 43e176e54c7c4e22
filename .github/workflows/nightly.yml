name: OpenBao nightly

on:
  schedule:
    - cron: '17 4 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly

jobs:
  find:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      image: ${{ steps.find.outputs.image }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - id: find
        run: |
          image=$(make nightly-image)
          echo "image=$image" | tee -a "$GITHUB_OUTPUT"

  # Nothing is newer than the nightly build, so clusters start with the newest release and are upgraded to it.
  nightly:
    needs: find
    uses: ./.github/workflows/servers.yml
    with:
      name: nightly
      image: openbao/openbao:2.7.4
      integration-image: ${{ needs.find.outputs.image }}
      next-image: ${{ needs.find.outputs.image }}

  nodes:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          free-disk: 'true'
      - run: make e2e-nodes
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: always()
        with:
          name: nodes
          path: test-results
          overwrite: true
