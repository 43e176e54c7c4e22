name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

jobs:
  # One job, because what is published are the images on this runner's engine: those that were tested.
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    permissions:
      contents: write # the GitHub release
      packages: write # images and chart
      id-token: write # keyless signatures
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          free-disk: 'true'
      - name: Verify that the tag is the version
        run: |
          version=$(make release-version TAG="$GITHUB_REF_NAME")
          echo "VERSION=$version" >> "$GITHUB_ENV"
      - run: make check
      - name: Build the candidate
        run: make release
      - name: Test the candidate
        run: make conformance CHART="release/openbao-operator-$VERSION.tgz" VERSION="$VERSION"
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - name: Log in to the registry
        run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
        env:
          GH_TOKEN: ${{ github.token }}
      - name: Publish and sign
        run: make release REGISTRY="ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"
      - name: Create the GitHub release
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes release/*
        env:
          GH_TOKEN: ${{ github.token }}
      # With release/, signatures and the GitHub release can be finished by hand.
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: always()
        with:
          name: conformance
          path: |
            test-results
            dist/conformance
            release
          # A job that is run again uploads under the same name.
          overwrite: true
