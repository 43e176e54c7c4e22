# The tiers that need servers, for one version of OpenBao. The calling workflows set the concurrency.
name: Servers

on:
  workflow_call:
    inputs:
      name:
        description: Distinguishes the artifacts of several calls in one run.
        type: string
        required: true
      image:
        description: The OpenBao that tests run. Without this and `next-image`, the chart's default.
        type: string
        default: ''
      next-image:
        description: The newer OpenBao that clusters are upgraded to.
        type: string
        default: ''
      integration-image:
        description: Another OpenBao than `image` for the integration tests, which need no newer one.
        type: string
        default: ''

permissions:
  contents: read

jobs:
  integration:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          free-disk: 'true'
      - run: make integration
        env:
          OPENBAO_IMAGE: ${{ inputs.integration-image || inputs.image }}
          OPENBAO_NEXT_IMAGE: ${{ inputs.next-image }}
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: always()
        with:
          name: ${{ inputs.name }}-integration
          path: test-results
          # A job that is run again uploads under the same name.
          overwrite: true

  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          free-disk: 'true'
      - run: make e2e SHARD="$SHARD"
        env:
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
          OPENBAO_IMAGE: ${{ inputs.image }}
          OPENBAO_NEXT_IMAGE: ${{ inputs.next-image }}
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: always()
        with:
          name: ${{ inputs.name }}-e2e-${{ matrix.shard }}
          path: test-results
          # A job that is run again uploads under the same name.
          overwrite: true
