name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    # A new runner also builds etcd and the earlier releases.
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: ./.github/actions/test-vectors
      - uses: ./.github/actions/test-host
      # The suites that need a namespace or a mount, including the README's commands, are skipped without root.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run --all

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: docker build -f deploy/Dockerfile -t kvorum .
      - run: docker compose -p kvorum -f deploy/compose.yaml up -d --wait
      - run: docker compose -p kvorum -f deploy/compose.yaml exec -T m1 kvorumctl put greeting hello
      - run: docker build -f deploy/Dockerfile --target etcd -t kvorum-etcd .
      - run: docker run --rm --read-only --cap-drop ALL --user 60:60 kvorum-etcd etcd --version
      - if: failure()
        run: docker compose -p kvorum -f deploy/compose.yaml logs
