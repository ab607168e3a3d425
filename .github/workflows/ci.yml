# docs/development/build.md#continuous-integration describes this workflow.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: ${{ matrix.task }} on ${{ matrix.runner }}
    strategy:
      fail-fast: false
      matrix:
        task: [tests, package]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: ${{ github.event_name == 'schedule' && 240 || 120 }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The package's version and the choice of long tests depend on the history.
          fetch-depth: 0
          persist-credentials: false

      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven

      - uses: actions/setup-node@v7
        with:
          node-version: 26

      # ./dev setup fetches Kubernetes and moto with it.
      - uses: mamba-org/setup-micromamba@v3
        if: matrix.task == 'tests'

      - name: Prepare the runner
        run: |
          sudo apt-get update
          # ./dev setup removes no package, and the runner's MySQL conflicts with MariaDB.
          sudo apt-get purge -y '~i~n^mysql-server' '~i~n^mysql-client'
          sudo rm -rf /var/lib/mysql
          # Ubuntu's cloud kernels have some network modules, such as vrf, in a separate package.
          sudo apt-get install -y "linux-modules-extra-$(uname -r)" ||
            echo "::warning::This kernel has no package of extra modules."

      # This also fetches Maven 3.10 if the runner's is older.
      - name: Install the tools
        run: ./dev setup

      # The tests start slapd, rsyslogd and others with files that their AppArmor profiles forbid.
      - name: Unload the AppArmor profiles
        if: matrix.task == 'tests'
        run: sudo aa-teardown || echo "::warning::Some AppArmor profiles are still loaded."

      - name: Run both tiers of tests
        if: matrix.task == 'tests' && github.event_name != 'schedule'
        run: .ci/run

      - name: Run all tests
        if: matrix.task == 'tests' && github.event_name == 'schedule'
        run: ./dev it

      - name: Build and install the package, and run its demo
        if: matrix.task == 'package'
        run: |
          ./dev dist deb
          sudo apt-get install -y ./.build/dist/sluice_*.deb
          sudo sluice demo -o json | tee .build/demo.json
        shell: bash # With this line, GitHub sets pipefail.

      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: ${{ matrix.task }}-${{ matrix.runner }}
          include-hidden-files: true
          path: |
            .build/*.log
            .build/demo.json
            .build/dist/*.deb
            .build/test-times
            */*/target/surefire-reports/
            */*/target/it-reports/
