name: Set up
description: Adds to a GitHub runner what make needs beside Docker and npm. The pinned Node comes from node_modules.
inputs:
  free-disk:
    description: Whether to make room for images and a cluster, which need about 15 GB.
    default: 'false'
runs:
  using: composite
  steps:
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with:
        go-version: stable
        # A release must not be built from what another run has cached.
        cache: false
    - name: Remove the runner's unused SDKs
      if: inputs.free-disk == 'true' && runner.environment == 'github-hosted'
      shell: bash
      run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
