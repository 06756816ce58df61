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
          - name: the Node.js release that ships
            command: pnpm test --tiers core,extended --node 24
          - name: upgrade
            command: pnpm test upgrade
          - name: migration from etcd
            command: pnpm test migration --seed "${GITHUB_RUN_NUMBER}0" --seeds 2
          - name: golden
            command: pnpm test golden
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

  # A runner's user is not root, so CI and the job above skip these.
  root:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: release and virtual machines
            packages: cpio debian-archive-keyring debootstrap qemu-system-x86 qemu-user rpm rpm2cpio
            command: |
              scripts/release/fetch-node.sh /tmp/node
              pnpm release --dry-run --runtimes /tmp/node
              pnpm test vm
          - name: deploy
            packages: ansible-core debian-archive-keyring debootstrap prometheus
            command: pnpm test deploy
          - name: hosts
            packages: libfaketime nftables
            command: |
              pnpm test hosts lifecycle
              pnpm test hosts progress --seed "$GITHUB_RUN_NUMBER"
              pnpm test hosts faults --seed "$GITHUB_RUN_NUMBER" --minutes 120
          # Suites that need root are spread over all tiers.
          - name: all tiers as root
            packages: cpio nftables rpm rpm2cpio
            command: pnpm test long
          - name: distant members
            packages: iproute2
            command: pnpm test distant
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends ${{ matrix.packages }}
      # The tests run the checkout's programs as other users, who cannot enter the runner's home directory by default.
      - run: chmod o+x "$HOME" && sudo git config --system safe.directory '*'
      - run: sudo --preserve-env env "PATH=$PATH" bash -ec "$COMMAND"
        env:
          COMMAND: ${{ matrix.command }}
