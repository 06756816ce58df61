name: Release tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      full:
        description: Run the full matrices, the long soaks, QEMU and Wine
        type: boolean
  workflow_call:

permissions:
  contents: read

env:
  # A scheduled run has a seed of its own, because the code may be the same as the day before.
  SCOPE: >-
    ${{ github.event_name == 'schedule' && format('--full --scale 10 --seed {0}000', github.run_number)
    || inputs.full && '--full' || '' }}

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
            simulators,
            differential,
            deploy,
            storage,
            hosts,
            clients,
            upgrade,
            migration,
            etcd,
            install,
            soak,
            growth,
            safeguards,
            vm,
          ]
        exclude:
          - part: ${{ github.event_name != 'schedule' && !inputs.full && 'vm' || '' }}
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: ./.github/actions/test-vectors
      - uses: ./.github/actions/test-host
      - run: |
          case $PART in
            clients) packages=(libprotobuf-dev maven protobuf-compiler) ;;
            safeguards) packages=(maven) ;;
            install) packages=(wine wine64) ;;
            deploy) packages=(ansible-core debian-archive-keyring debootstrap) ;;
            vm) packages=(debian-archive-keyring debootstrap qemu-system-x86 qemu-user) ;;
            *) exit 0 ;;
          esac
          sudo apt-get install --yes --no-install-recommends "${packages[@]}"
      - run: sudo --preserve-env env "PATH=$PATH" pnpm test release ${{ env.SCOPE }} "$PART"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: results-${{ matrix.part }}
          path: node_modules/.cache/release/results
          include-hidden-files: true
          overwrite: true
      # A repeated job must keep the logs of its failed attempt.
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.part }}-${{ github.run_attempt }}
          path: |
            node_modules/.cache/release/logs
            test/etcd/bin/*.log
            test/etcd/bin/results
          include-hidden-files: true
          retention-days: 14

  verdict:
    needs: part
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/download-artifact@v8
        with:
          pattern: results-*
          merge-multiple: true
          path: node_modules/.cache/release/results
      - run: pnpm test release --report ${{ env.SCOPE }}
