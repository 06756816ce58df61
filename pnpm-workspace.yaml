packages:
  - packages/*

# `pnpm start` and `pnpm test` install what is missing by themselves.
verifyDepsBeforeRun: install

# Any pnpm 10 will do: `npx pnpm@10` must not fetch another one first.
managePackageManagerVersions: false

# classic-level and bcrypt ship prebuilt binaries and fall back to a build; esbuild (of tsx) only checks itself.
onlyBuiltDependencies:
  - bcrypt
  - classic-level
  - esbuild
ignoredBuiltDependencies:
  - koffi
  - msgpackr-extract
  - protobufjs

# Manifests hold plain versions, so that npm can install this repository by its URL too.
linkWorkspacePackages: true
