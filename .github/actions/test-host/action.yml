name: Prepare the test host
description: Installs the programs that the suites run, and lets root and other users work in the checkout.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        sudo apt-get update
        # Only some distributions package promtool apart from Prometheus, and a pattern may match nothing.
        sudo apt-get install --yes --no-install-recommends busybox cpio fish haproxy libfaketime nftables nghttp2-client \
          nginx prometheus '?exact-name(promtool)' python3-venv qemu-user rpm rpm2cpio strace zsh
        # Ubuntu's age has no post-quantum keys.
        GOBIN="$RUNNER_TEMP/age" go install filippo.io/age/cmd/...@v1.3.1
        echo "$RUNNER_TEMP/age" >>"$GITHUB_PATH"
        # The tests run the checkout's programs as other users, who cannot enter the runner's home directory by default.
        chmod o+x "$HOME"
        sudo git config --system safe.directory '*'
