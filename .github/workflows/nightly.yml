name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        # Each run tries new seeds. A failure prints its seed, which `--seed` replays.
        include:
          - name: simulator
            command: pnpm test sim --from "${GITHUB_RUN_NUMBER}000" --seeds 1000
          - name: recovery simulator
            command: pnpm test sim-recovery --from "${GITHUB_RUN_NUMBER}00" --seeds 100
          - name: self-replacement simulator
            command: pnpm test sim-self-replacement --from "${GITHUB_RUN_NUMBER}00" --seeds 100
          - name: soak
            command: pnpm test soak --seed "$GITHUB_RUN_NUMBER"
          - name: etcd robustness
            command: pnpm test etcd --suite robustness
          - name: long tier
            command: pnpm test long
          - name: upgrade
            command: pnpm test upgrade
          - name: migration from etcd
            command: pnpm test migration --seed "${GITHUB_RUN_NUMBER}0" --seeds 2
          - name: golden
            command: pnpm test golden
          - name: release
            command: pnpm release --dry-run
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: ${{ matrix.command }}
      - if: failure() && matrix.name == 'etcd robustness'
        uses: actions/upload-artifact@v4
        with:
          name: robustness
          path: |
            test/etcd/bin/*.log
            test/etcd/bin/results
          retention-days: 14
