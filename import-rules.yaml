# What each directory of a package's `src` may import. `pnpm test unit tidy` enforces it, type imports included.
# A file follows the most specific path that contains it, and `dir/*` stands for each subdirectory separately.
# Tests and `testing/` directories are exempt. `proto`, `client` and `server` are the @kvorum packages.

server:
  # A layer imports only lower ones. Each line is a layer, the lowest first, and its parts are ordered likewise.
  layers:
    - [base/lib, base/metrics, base/env, base/memory, base/scheduler, base/age, base/object-store]
    - [consensus/raft, consensus/wal]
    - [
        store/storage,
        store/mvcc,
        store/lease,
        store/auth,
        store/membership,
        store/history,
        store/state,
        store/snapshot-file,
        store/archive,
      ]
    - [config]
    - [transport/rpc, transport/tls]
    - [member, member/peer, member/snapshot-restore]
    - [api, api/http, api/json-gateway]
    - [features/*, features/features.ts]
    - [
        daemon/offline,
        daemon,
        daemon/startup,
        daemon/tcp-proxy,
        daemon/embed,
        daemon/init,
        daemon/dev,
        main.ts,
        index.ts,
      ]

  # Features do not import each other, except for these.
  betweenFeatures:
    audit: [v2/route.ts] # It also records v2 requests.
    auto-join: [join/feature.ts] # It admits members through the join service.
    join: [pki/pki.ts] # A joining member needs certificates.
    move: [pki/keystore.ts, rescue/offline/survivor.ts] # It reads a stopped member's certificates and member list.
    rescue: [backup/restore] # It compares the surviving log with the archive.
    secure: [move, pki] # Turning on TLS issues certificates and changes the members' URLs.
    v2: [history-service, traffic] # Its watches read the history, and its requests count against the limits.

  # Of what lies below them, these directories import only the listed paths.
  only:
    # Raft is a pure state machine, without a clock or I/O.
    consensus/raft: [base/lib]
    # The store applies committed entries, and never reads the WAL.
    store: [base, consensus/raft]
    # Transports know nothing of the data that they carry.
    transport: [base, config/tls-settings.ts]
    # The member opens no sockets, so that the simulator can run it.
    member: [base, consensus, store, config/flags/flags.ts, transport/rpc/service.ts]
    member/snapshot-restore: [base, consensus, store, config, member/bootstrap]
    # Handlers see only the member's interfaces, so that tests can script it.
    member/peer: [base, consensus/raft, store/membership, transport/rpc, member/interfaces.ts]
    api: [base, transport/rpc, member/interfaces.ts]

  # Imports from outside the package. Every directory may also import `proto`.
  modules:
    base/env: [node:*, koffi]
    base/lib: [node:zlib]
    base/age: [node:*, age-encryption, "@noble/curves", sshpk]
    base/object-store: [node:*, client, aws4fetch, "@aws-sdk/credential-provider-node"]
    store/storage: [node:module, node:os, classic-level]
    store/auth, store/membership: [node:crypto]
    store/history: [node:zlib]
    store/state: [node:crypto, node:zlib, bcrypt]
    store/snapshot-file, store/archive: [node:*]
    config: [yaml, fastest-levenshtein]
    transport/rpc, member/peer, api: [node:*]
    transport/tls:
      [
        node:*,
        "@peculiar/x509",
        "@peculiar/asn1-rsa",
        "@peculiar/asn1-schema",
        "@peculiar/asn1-x509",
        asn1js,
        reflect-metadata,
      ]
    api/json-gateway: [node:*, ws]
    features/audit, features/auto-join, features/move, features/old-members: [node:*]
    features/pki, features/secure, features/v2, features/migration/revert: [node:*]
    features/backup/restore, features/join: [node:crypto]
    features/join/config: []
    features/migration: [node:http, client]
    features/rescue/offline: [node:tls]
    features/discovery, features/join/joiner, daemon/tcp-proxy: [node:*, client]
    daemon, main.ts: [everything]

# In the client and kvorumctl, a directory imports only its own files and what its row or the row "*" lists.
# Rows run from the lowest to the highest, and `everything` excludes the later ones.
client:
  protocol.ts: [proto]
  net: [proto, node:*]
  diagnostics: [proto, net, node:*]
  transport: [proto, net, diagnostics, "@grpc/grpc-js", node:*]
  failover: [proto, net, diagnostics, transport, "@grpc/grpc-js", node:crypto, node:events]
  rpc: [proto, diagnostics, transport, failover, node:crypto, node:timers/promises, "@grpc/grpc-js"]
  concurrency: [proto, diagnostics, transport, rpc, node:*]
  namespace.ts: [proto, transport, failover, rpc, concurrency]
  session.ts: [rpc, concurrency, namespace.ts]
  client.ts: [proto, net, transport, failover, rpc, namespace.ts]
  index.ts, testing: [everything]

ctl:
  "*":
    [proto, client, node:*, go, advice, exit-codes.ts, ctl-error.ts, format-error.ts, plain-json.ts]
  go, exit-codes.ts, ctl-error.ts, format-error.ts, plain-json.ts, version.ts: []
  io: [chalk, ora]
  grammar: [fastest-levenshtein, yargs-parser]
  advice: [grammar]
  offline.ts: [server]
  report.ts: [io]
  input: [fastest-levenshtein, server, io, grammar, offline.ts]
  printers: [io, input, report.ts, yaml, string-width]
  kubernetes: [io, printers, cborg]
  connection: [io, grammar]
  contexts: [io, grammar, connection]
  session: [io, grammar, printers, kubernetes, connection, contexts]
  command.ts: [io, grammar, report.ts, session]
  keyspace: [io, input, printers, kubernetes, session, yaml]
  history: [io, input, printers, kubernetes, keyspace, diff]
  bulk: [io, input, report.ts, printers, kubernetes, session, command.ts, keyspace, history]
  diagnosis: [server, offline.ts, io, input, printers, connection, session, keyspace]
  completion: [io, grammar, input, printers, contexts, session, keyspace, yargs]
  ui: [io, input, printers, kubernetes, session, keyspace, history, bulk, diagnosis, ink, react]
  commands/shared:
    [
      server,
      offline.ts,
      input,
      io,
      grammar,
      report.ts,
      printers,
      kubernetes,
      connection,
      contexts,
      session,
      command.ts,
      keyspace,
      history,
      bulk,
      diagnosis,
    ]
  commands/examples.ts: [grammar]
  # The commands for snapshots and those for archives also take each other's kind of backup.
  commands/*:
    [
      server,
      version.ts,
      io,
      grammar,
      offline.ts,
      input,
      report.ts,
      printers,
      kubernetes,
      connection,
      contexts,
      session,
      command.ts,
      keyspace,
      history,
      bulk,
      diagnosis,
      completion,
      ui,
      commands/shared,
      commands/examples.ts,
      commands/backup/restore-live.ts,
      commands/snapshot/file-progress.ts,
      commands/snapshot/restore-live.ts,
      commands/snapshot/restore.ts,
    ]
  commands/root.ts: [grammar, commands]
  etcd-programs.ts, run.ts, main.ts: [everything]
