# docs/development/build.md#continuous-integration describes this workflow.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  packages:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    container:
      # Debian 12 with git. Its libbpf, which the packages bundle, runs on the glibc of RHEL 8.
      image: buildpack-deps:bookworm-scm
      # The build loads the BPF programs before it packs them.
      options: --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false

      # Unlike Debian's JDK, Temurin is built against an old glibc.
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          check-latest: true

      - uses: actions/setup-node@v7
        with:
          node-version: 26

      # This also fetches Maven 3.10.
      - run: ./dev release packages

      - uses: actions/upload-artifact@v7
        with:
          name: sluice-${{ runner.arch }}
          path: .build/release/
          include-hidden-files: true
          if-no-files-found: error
