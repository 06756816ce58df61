name: Fetch the test vectors
description: Clones etcd's Raft scripts and the HPACK vectors, and sets the variables that name them.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git clone --depth 1 --branch v3.7.0 https://github.com/etcd-io/raft "$RUNNER_TEMP/raft"
        git clone --depth 1 https://github.com/http2jp/hpack-test-case "$RUNNER_TEMP/hpack"
        echo "KVORUM_RAFT_VECTORS=$RUNNER_TEMP/raft" >>"$GITHUB_ENV"
        echo "KVORUM_HPACK_VECTORS=$RUNNER_TEMP/hpack" >>"$GITHUB_ENV"
