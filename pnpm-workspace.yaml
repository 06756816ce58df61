packages:
  - packages/*

# `pnpm start` and `pnpm test` install what is missing by themselves.
verifyDepsBeforeRun: install

# Any pnpm 12 will do: `npx pnpm@12` must not fetch another one first.
pmOnFail: ignore

# classic-level and bcrypt ship prebuilt binaries and fall back to a build; esbuild only checks itself.
allowBuilds:
  bcrypt: true
  classic-level: true
  esbuild: true
  koffi: false
  msgpackr-extract: false
  protobufjs: false

# Manifests hold plain versions, so that npm can install this repository by its URL too.
linkWorkspacePackages: true
