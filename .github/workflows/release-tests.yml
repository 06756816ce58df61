name: Release tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  part:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        part:
          [
            core,
            extended,
            long,
            rocksdb,
            runtimes,
            simulators,
            storage,
            hosts,
            upgrade,
            migration,
            differential,
            etcd,
            install,
            deploy,
            soak,
            growth,
            vm,
          ]
        include:
          - part: install
            packages: wine wine64
          - part: deploy
            packages: ansible-core debian-archive-keyring debootstrap
          - part: vm
            packages: debian-archive-keyring debootstrap qemu-system-x86 qemu-user
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: ./.github/actions/test-vectors
      - run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends age cpio fish haproxy libfaketime nftables nghttp2-client \
            nginx prometheus python3-venv rpm rpm2cpio zsh ${{ matrix.packages }}
      # The tests run the checkout's programs as other users, who cannot enter the runner's home directory by default.
      - run: chmod o+x "$HOME" && sudo git config --system safe.directory '*'
      - run: sudo --preserve-env env "PATH=$PATH" pnpm test release --scale "$SCALE" ${{ matrix.part }}
        env:
          SCALE: ${{ github.event_name == 'schedule' && 10 || 1 }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.part }}
          path: |
            node_modules/.cache/release/logs
            test/etcd/bin/*.log
            test/etcd/bin/results
          include-hidden-files: true
          retention-days: 14
