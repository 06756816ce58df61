name: Set up
description: Installs Node.js, pnpm and the dependencies, and the tools that the test suites build and fetch programs with.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: 26
        package-manager-cache: false
    - uses: actions/setup-go@v7
      with:
        go-version-file: test/clients/go/go.mod
        cache-dependency-path: test/clients/*/go.sum
    - uses: mamba-org/setup-micromamba@v3
    - shell: bash
      run: |
        npm install --global pnpm@12
        pnpm install --frozen-lockfile
