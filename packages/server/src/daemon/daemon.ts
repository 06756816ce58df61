/**
 * Runs the listeners, the member and the API. Listeners are opened first, so that a port conflict is detected before
 * anything on disk is modified. Clients are served once the member is ready.
 */
import { resolve } from "node:path";
import type { ConnectionOptions } from "node:tls";
import { DiskSpaceMonitor } from "../base/env/disk-space-monitor.ts";
import type { Env } from "../base/env/env.ts";
import { findReleaseRefusal } from "../base/lib/version.ts";
import type { Config } from "../config/config.ts";
import type { Audit } from "../features/audit/audit.ts";
import type { AutoJoin } from "../features/auto-join/auto-join.ts";
import { readEventLoopBusyMs } from "../base/env/event-loop.ts";
import type { FilePoller } from "../base/env/file-poller.ts";
import { createMonitoringHttp } from "../api/http/client-http.ts";
import { type KvorumDeps, type KvorumMember, startMember } from "../features/features.ts";
import { Mover } from "../features/move/mover.ts";
import type { TrustStore } from "../features/pki/trust-recorder.ts";
import {
  electionTimeoutMs,
  type Identity,
  type MemberDisks,
  type MemberSettings,
  requestTimeoutMs,
} from "../member/member-options.ts";
import { createJoinConfig } from "../features/join/join-config.ts";
import type { PeerHandler, Transport } from "../member/interfaces.ts";
import { fitsSecondStore } from "../member/memory/memory-reclaimer.ts";
import { PeerTransport } from "../member/peer/transport.ts";
import { MEMBER } from "../store/auth/caller.ts";
import { formatId } from "../store/membership/member.ts";
import { getMemberName } from "../store/state/member-names.ts";
import { requiresPeerTls, requiresTls } from "../store/state/requires-tls.ts";
import { TlsRequirement } from "./tls-requirement.ts";
import { Dialer } from "../member/peer/dialer.ts";
import { ReachedUrls } from "../store/membership/reached-urls.ts";
import { fetchRemoteCluster } from "../member/peer/remote-cluster.ts";
import { DIAL_TIMEOUT_MS, peerTimeoutMs } from "../member/peer/protocol.ts";
import { exchangeRescueReports } from "../member/peer/rescue-exchange.ts";
import { PeerServer } from "../member/peer/server.ts";
import type { PkiCluster } from "../features/pki/peer-protocol.ts";
import { createEngines } from "../store/storage/engines.ts";
import { openStoreDir } from "../store/storage/store-dir.ts";
import { getMemberDetails } from "./member-details.ts";
import { backupDeps } from "../config/backup-target.ts";
import { SnapshotThreads } from "../store/snapshot-file/snapshot-threads.ts";
import { Bcrypt } from "./bcrypt.ts";
import { ClientServers } from "./client-servers.ts";
import { createClientService } from "./client-service.ts";
import { getHealthDetails } from "./diagnosis.ts";
import { openTokenSigner } from "./jwt.ts";
import { listenAddresses } from "./listen-addresses.ts";
import { getLocalAddress } from "./local-address.ts";
import { bootstrapOptions, getWalDirectory, memberSettings } from "./member-settings.ts";
import { OldMembers } from "./old-members.ts";
import { accessRules } from "./access-rules.ts";
import { MetricsPorts } from "./client-ports.ts";
import { pooledConnectionsMax, ResourceLimits } from "./resource-limits.ts";
import { getSecurityDetails } from "./security-details.ts";
import { refuseIgnoredSecurity } from "./refuse-ignored-security.ts";
import { loadTlsConfigs, type TlsConfigs } from "./tls-configs.ts";
import { serveRootPasswordResets } from "./root-password-reset.ts";
import type { Tracing } from "./tracing/tracing.ts";
import { reportWaiting, type WaitReason } from "./waiting-report.ts";
import { EtcdMigration } from "./etcd-migration.ts";
import type { ConfigInput } from "../config/parse-config.ts";
import type { ConversionTarget } from "../features/migration/adopt/adopt.ts";
import type { BootstrapState } from "../member/bootstrap/bootstrap.ts";

export interface DaemonOptions {
  readonly config: Config;
  /** The source of `config`. */
  readonly input: ConfigInput;
  readonly env: Env;
  /** The planned state of a member without data. */
  readonly initialState?: BootstrapState | undefined;
  /** True if the plan is a plain restart, although `--force-new-cluster` is set. */
  readonly isForceIgnored?: boolean | undefined;
  /** Called last before the data directory is opened, once the ports are bound and all other files are loaded. */
  readonly prepareDirectory?: (target: ConversionTarget) => Promise<void>;
  /**
   * Called when the member stops on its own: with the error if it failed, or with undefined if it was removed
   * from the cluster.
   */
  readonly onStopped: (failure: Error | undefined) => void;
  /**
   * Called if the member's saved settings have changed, or with `--auto-join` if it was removed. The caller stops this
   * daemon, reads the configuration again, and starts another with `removedFrom`.
   */
  readonly onRejoin: (removedFrom?: bigint) => void;
  readonly removedFrom?: bigint | undefined;
  readonly isRehearsal?: boolean | undefined;
}

/** A client that is silent for this long during a stop is taken for dead. Longer election timeouts raise it. */
const STOP_IDLE_TIMEOUT_MS = 2_000;

/** Connects a member to the record of its address changes. */
function createMover(
  member: KvorumMember,
  { config, env }: { readonly config: Config; readonly env: Env },
  onChange: PeerTransport["setMoves"],
): Mover {
  const { core } = member;
  return new Mover({
    env,
    dataDir: member.dataDirectory,
    localId: member.identity.memberId,
    localUrls: config.peerUrls,
    members: () =>
      core.state.cluster
        .members()
        .map((item) => ({ ...item, name: getMemberName(core.state.invitations, item) })),
    ready: member.ready,
    progress: () => ({
      appliedIndex: core.state.applied.index,
      durableIndex: core.checkpointer.durableIndex,
    }),
    updateMember: (id, peerURLs) => member.membership.memberUpdate(id, peerURLs),
    onChange,
  });
}

/**
 * Returns the disks of the data directory and the WAL. Only the data disk keeps a reserve file; the WAL
 * preallocates its next file.
 */
function memberDisks(
  env: Env,
  dataDir: string,
  walDirectory: string,
  hasReserve: boolean,
): MemberDisks {
  const reservePath = `${dataDir}/member/reserve`;
  const data = new DiskSpaceMonitor({
    env,
    directory: dataDir,
    ...(hasReserve && { reservePath }),
  });
  const isWalInDataDir = walDirectory.startsWith(`${dataDir}/`);
  return {
    data,
    log: isWalInDataDir ? data : new DiskSpaceMonitor({ env, directory: walDirectory }),
  };
}

/** Gives `features/pki/` access to the replicated settings that hold the members' trust records. */
function createTrustStore(member: KvorumMember): TrustStore {
  const { core } = member;
  let isReady = false;
  member.ready.then(
    () => (isReady = true),
    () => undefined,
  );
  return {
    clusterId: formatId(member.identity.clusterId),
    settings: () => core.state.settings.rawValues,
    isWritable() {
      return isReady && member.leaderId !== 0n && !core.state.cluster.isMigrating;
    },
    change: async (request) =>
      void (await core.proposals.submit("settingsChange", request, MEMBER)),
  };
}

export class Daemon {
  readonly #options: DaemonOptions;
  readonly #instanceId: string;
  readonly #limits: ResourceLimits;
  readonly #peers: PeerServer;
  readonly #dialer: Dialer;
  readonly #migration: EtcdMigration;
  readonly #localAddress: string | undefined;
  readonly #clients: ClientServers;
  readonly #metricsPorts: MetricsPorts;
  readonly #tlsRequirement: TlsRequirement;
  #member: KvorumMember | undefined;
  #disks: MemberDisks | undefined;
  #tokenKey: string | undefined;
  #tls: TlsConfigs | undefined;
  #tracing: Tracing | undefined;
  #audit: Audit | undefined;
  #autoJoin: AutoJoin | undefined;
  readonly #getWaitReason: WaitReason = () => this.releaseRefusal ?? this.#autoJoin?.waitReason;
  #transport: PeerTransport | undefined;
  #peerHost: PeerHandler | undefined;
  #mover: Mover | undefined;
  #oldMembers: OldMembers | undefined;
  #rootResets: FilePoller | undefined;
  #stopping: Promise<void> | undefined;

  constructor(options: DaemonOptions) {
    this.#options = options;
    this.#instanceId = formatId(options.env.random.nextUint64());
    this.#limits = new ResourceLimits(options.env, options.config.memoryLimit);
    this.#peers = new PeerServer({ clock: options.env.clock });
    const isDiskFull = (): boolean =>
      [this.#disks?.data, this.#disks?.log].some((disk) => disk?.isFull);
    this.#clients = new ClientServers(options, this.#limits, isDiskFull, this.#getWaitReason);
    this.#metricsPorts = new MetricsPorts(options.env.clock, accessRules(options.config));
    this.#tlsRequirement = new TlsRequirement(options);
    this.#localAddress = getLocalAddress(options.config);
    this.#dialer = new Dialer(
      () => this.#tls?.peers?.dialOptions() ?? {},
      this.#localAddress,
      pooledConnectionsMax(),
    );
    this.#migration = new EtcdMigration({ ...options, dialer: this.#dialer, server: this.#peers });
  }

  /**
   * Resolves when clients are served. Rejects with an error whose message is for the operator: ListenError,
   * CertificateError, StartError, ValueError, CorruptionError, StoreFormatError, EngineError, DirectoryAccessError.
   */
  async start(): Promise<void> {
    const { config, env, initialState } = this.#options;
    const tls = (this.#tls = await loadTlsConfigs(config, env));
    const [requirement, remotes] = [this.#tlsRequirement, initialState?.remotes ?? []];
    if (await requirement.inheritFromPeers(this.#dialer, remotes)) return this.#options.onRejoin();
    if (initialState !== undefined) refuseIgnoredSecurity(config);
    await this.#openAudit(tls);
    await this.#openAutoJoin();
    const limits = this.#limits;
    await this.#listen(tls);
    if (config.flags["enable-distributed-tracing"]) {
      const { Tracing } = await import("./tracing/tracing.ts");
      this.#tracing = await Tracing.open(config.flags, env);
    }
    const member = await (this.#autoJoin?.start((state) => this.#startMember(state)) ??
      this.#startMember(initialState && (() => initialState)));
    this.#member = member;
    // A member whose peer port lacks TLS would never become ready. One without certificates may have a stale store.
    const isRequired = tls.peers !== undefined && requiresTls(member.core.state);
    if (this.#options.isRehearsal !== true && (await requirement.inherit(isRequired))) {
      return this.#options.onRejoin();
    }
    const mover = createMover(member, this.#options, (...move) =>
      this.#transport?.setMoves(...move),
    );
    this.#mover = mover;
    await mover.start();
    await this.#startPki(member, tls, mover);
    if (this.#options.isRehearsal !== true) this.#watchForOldMembers(member, tls);
    const service = await createClientService(member, {
      ...this.#options,
      onInvariantViolation: (error) => this.#options.onStopped(error),
      peerMetrics: () => this.#transport?.metrics() ?? [],
      peerTraffic: () => this.#transport?.traffic() ?? [],
      getDetails: () => ({
        ...getMemberDetails(member, tls, this.#transport?.rejectedMembers ?? []),
        ...getHealthDetails(
          member,
          [...(this.#transport?.links ?? []), ...this.#migration.links],
          this.#options,
          limits,
        ),
        advertisedPeerURLs: config.peerUrls,
        instanceId: this.#instanceId,
        isForceIgnored: this.#options.isForceIgnored || undefined,
        moves: mover.details,
        autoJoin: config.flags["auto-join"],
        ...getSecurityDetails(member, config, tls, this.#tokenKey),
        restore: this.#oldMembers?.details,
        unlistedPeers: this.#peers.unlistedPeers,
      }),
      pki: tls.pki,
      audit: this.#audit,
      limits,
      interceptors: this.#tracing === undefined ? [] : [this.#tracing.interceptor],
    });
    this.#metricsPorts.serve(
      reportWaiting(this.#getWaitReason, createMonitoringHttp(service.http)),
    );
    this.#clients.prepare(service);
    void Promise.race([member.divergence.halted, member.memory.outgrown]).then(() =>
      this.#clients.suspend(),
    );
    await (this.#autoJoin?.finish(member) ?? member.ready);
    // etcd's clients end a watch that a learner refuses, and they may already list this address.
    await member.features.join.awaitPromotion();
    const isHalted = member.divergence.isHalted || member.memory.fault !== undefined;
    if (this.#stopping !== undefined || isHalted) return;
    await this.#serveClients(member, tls);
  }

  async #serveClients(member: KvorumMember, tls: TlsConfigs): Promise<void> {
    const { env, isRehearsal, onRejoin } = this.#options;
    env.log.info("published local member to cluster through raft", {
      "local-member-id": formatId(member.identity.memberId),
      "cluster-id": formatId(member.identity.clusterId),
    });
    // A rehearsal's temporary CA must not replace the records of the original one.
    if (isRehearsal !== true) {
      const store = createTrustStore(member); // The store becomes writable during the `await`.
      const { state } = member.core;
      const isRequired = requiresTls(state) || (tls.peers === undefined && requiresPeerTls(state));
      if (await this.#tlsRequirement.inherit(isRequired)) return onRejoin();
      void this.#tlsRequirement.record(store);
      tls.pki?.recordTrust();
    }
    this.#clients.serve();
    this.#rootResets = serveRootPasswordResets(member, env, this.#audit);
  }

  /** True if the member has known a leader at any time since it started. */
  get hasHadLeader(): boolean {
    return this.#member?.core.driver.leaderKnownMs !== undefined;
  }

  /** Set while the member has not found a leader since its start, and has rejected a peer as too old to work with. */
  get releaseRefusal(): string | undefined {
    if (this.hasHadLeader) return undefined;
    return this.#transport?.rejectedMembers
      .map(({ id, release }) => findReleaseRefusal(`member ${id}`, release))
      .find((refusal) => refusal !== undefined);
  }

  /** Returns the member's role and revision as one human-readable line. */
  describe(): string {
    const member = this.#member;
    const waitReason = this.#getWaitReason();
    if (member === undefined || waitReason !== undefined) return waitReason ?? "starting";
    const { leaderId, isLeader, isLearner } = member;
    const followerState =
      leaderId === 0n ? "without a leader" : `follower of ${formatId(leaderId)}`;
    const role = isLeader ? "leader" : isLearner ? "learner" : followerState;
    return `${role}, revision ${member.maintenance.status().header?.revision ?? 0}`;
  }

  /** Shuts down in order: leadership, clients, member, peers. Idempotent. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { log } = this.#options.env;
    log.info("closing etcd server");
    this.#autoJoin?.stop();
    this.#tlsRequirement.close();
    this.#oldMembers?.close();
    await this.#member?.transferLeadership();
    const hasResigned = this.#member?.isLeader === false;
    await this.#stopClients();
    // Another member that is stopping may have chosen this one as its successor.
    if (hasResigned) await this.#member?.transferLeadership();
    await Promise.all([this.#member?.flush(), this.#audit?.close()]);
    await Promise.all([this.#metricsPorts.close(), this.#tracing?.close()]);
    await Promise.all([this.#tls?.pki?.close(), this.#mover?.stop()]);
    // While the peer port is open, peers would redial and take this member for a live one.
    await Promise.all([this.#rootResets?.stop(), this.#member?.stop(), this.#peers.close()]);
    this.#tls?.clients?.close();
    this.#tls?.peers?.close();
    log.info("closed etcd server");
  }

  #stopClients(): Promise<void> {
    const { config, isRehearsal = false } = this.#options;
    const settings = memberSettings(config, getWalDirectory(config), isRehearsal);
    return this.#clients.stop({
      timeoutMs: requestTimeoutMs(settings),
      idleTimeoutMs: Math.max(STOP_IDLE_TIMEOUT_MS, electionTimeoutMs(settings)),
      expectsResponse: () =>
        this.#member !== undefined &&
        (this.#member.leaderId !== 0n || this.#member.core.replication.expectsLeader),
    });
  }

  async #listen({ clients, peers }: TlsConfigs): Promise<void> {
    const { config, env } = this.#options;
    const { fs } = env;
    const addresses = (port: "peer" | "metrics", secure: TlsConfigs["peers"]) =>
      listenAddresses(config.flags[`listen-${port}-urls`], {
        fs,
        protocols: ["http/1.1"],
        secure,
      }).map((address) => this.#limits.withConnectionLimit(port, address));
    for (const address of addresses("peer", peers)) await this.#peers.listen(address);
    await this.#clients.listen({ fs, secure: clients });
    for (const address of addresses("metrics", clients)) await this.#metricsPorts.listen(address);
  }

  async #openAudit({ clients, peers }: TlsConfigs): Promise<void> {
    const { config, env } = this.#options;
    if (config.flags["audit-log"] === "") return;
    const { Audit } = await import("../features/audit/audit.ts");
    const getMember = (): KvorumMember | undefined => this.#member;
    const audit = Audit.open(config.flags["audit-log"], { name: config.name, env, getMember });
    this.#audit = audit;
    for (const [port, tls] of Object.entries({ client: clients, peer: peers })) {
      if (tls === undefined) continue;
      tls.onCertificateRejected = (rejection) => audit.onCertificateRejected(port, rejection);
    }
  }

  async #openAutoJoin(): Promise<void> {
    const { config, onRejoin } = this.#options;
    if (!config.flags["auto-join"]) return;
    const { createAutoJoin, servePeers } = await import("./auto-join.ts");
    this.#autoJoin = createAutoJoin({
      ...this.#options,
      dialer: this.#dialer,
      startOver: onRejoin,
    });
    this.#peers.extend(servePeers(this.#autoJoin));
    this.#metricsPorts.serve(reportWaiting(this.#getWaitReason));
  }

  #onMemberStopped(failure: Error | undefined): void {
    const { onStopped } = this.#options;
    const [member, autoJoin] = [this.#member, this.#autoJoin];
    if (failure === undefined && member === undefined && autoJoin !== undefined) {
      return autoJoin.onStoppedEarly(() => onStopped(undefined));
    }
    const isRemoved = failure === undefined && member?.isRemoved === true;
    if (!isRemoved || autoJoin === undefined) return onStopped(failure);
    void autoJoin.onRemoved();
    this.#clients.suspend();
  }

  async #startMember(initialState = this.#migration.initialState): Promise<KvorumMember> {
    const { config, env, isRehearsal = false } = this.#options;
    const { clock, fs, log } = env;
    const dataDir = resolve(config.dataDir);
    const walDirectory = getWalDirectory(config);
    const settings = memberSettings(config, walDirectory, isRehearsal);
    const snapshotThreads = new SnapshotThreads(clock);
    const engines = createEngines(
      { clock, fs, log, sharing: snapshotThreads },
      config.storageEngine,
    );
    const disks = memberDisks(env, dataDir, walDirectory, !isRehearsal);
    this.#disks = disks;
    const diskSpace = disks.data;
    const anyMember = (): ConnectionOptions => this.#tls?.peers?.dialAnyMemberOptions() ?? {};
    const rescueDialer = new Dialer(anyMember, this.#localAddress);
    const tokenSigner = await openTokenSigner(config.authToken, env);
    this.#tokenKey = tokenSigner?.publicKey;
    const { memory } = this.#limits;
    const reached = await ReachedUrls.read(env, dataDir);
    const deps: KvorumDeps = {
      env,
      openStore: () =>
        diskSpace.retryWhileFull(() => openStoreDir({ env, dataDir, engines, diskSpace })),
      disks,
      memory,
      fitsSecondStore: () => memory === undefined || fitsSecondStore(memory.process, memory.limits),
      joinConfig: createJoinConfig({ config, env, pki: this.#tls?.pki }),
      auditMembership: this.#audit?.beginMembershipChange.bind(this.#audit),
      readBusyMs: readEventLoopBusyMs,
      passwordHashing: new Bcrypt(config.flags["bcrypt-cost"]),
      tokenSigner,
      bootstrap: {
        ...bootstrapOptions(config, env),
        fetchMembership: (url, marginMs) =>
          fetchRemoteCluster(this.#dialer, url, marginMs + config.flags["election-timeout"]),
        initialState,
      },
      connect: (identity, host) => this.#connect(identity, host, settings, reached),
      openMigration: (opened) => this.#migration.open(settings, opened),
      exchangeRescueReports: (...call) =>
        exchangeRescueReports(
          { dialer: rescueDialer, timeoutMs: peerTimeoutMs(electionTimeoutMs(settings)) },
          ...call,
        ),
      ...(isRehearsal ? { isRehearsal } : await backupDeps(config.backup, env)),
      openSnapshotFile: (...snapshot) => snapshotThreads.open(...snapshot),
      // With `--auto-join`, a removed member keeps answering health checks.
      onStopping: () => void this.#clients.refuseCalls(this.#autoJoin !== undefined),
      onStopped: (failure) => this.#onMemberStopped(failure),
    };
    await this.#options.prepareDirectory?.({ env, engines, dataDir, walDir: walDirectory });
    log.info("starting an etcd server", {
      "data-dir": dataDir,
      "listen-peer-urls": config.flags["listen-peer-urls"].map((url) => url.text),
      "advertise-client-urls": settings.clientURLs,
      "initial-cluster": config.flags["initial-cluster"],
      "initial-cluster-state": config.flags["initial-cluster-state"],
      "snapshot-count": settings.snapshotCount,
      "snapshot-catchup-entries": settings.catchupEntries,
      // Always the same value, because `--v2-deprecation` is ignored. Scripts read this field to confirm that the flag
      // has no effect.
      "v2-deprecation": "write-only",
    });
    return startMember(settings, deps);
  }

  #watchForOldMembers(member: KvorumMember, tls: TlsConfigs): void {
    const [host, transport] = [this.#peerHost, this.#transport];
    if (host === undefined || transport === undefined || this.#stopping !== undefined) return;
    const network = { server: this.#peers, transport, tls, localAddress: this.#localAddress };
    this.#oldMembers = new OldMembers({ ...this.#options, ...network, member, host });
  }

  async #startPki(
    member: KvorumMember,
    { pki, clients, peers }: TlsConfigs,
    mover: Mover,
  ): Promise<void> {
    const host = this.#peerHost;
    if (pki === undefined || host === undefined) return;
    const { connectToPeer } = await import("../features/pki/peer-connector.ts");
    const connector = {
      dialer: this.#dialer,
      identity: { ...member.identity, originId: () => host.originId },
      tls: this.#options.config.peerTls.trustedCaFile === "" ? undefined : peers,
      localAddress: this.#localAddress,
      connectedUrl: (id: bigint) => this.#transport?.trustedUrl(id),
      electionTimeoutMs: this.#options.config.flags["election-timeout"],
    };
    const cluster: PkiCluster = {
      localId: member.identity.memberId,
      members: () => host.members(),
      readBarrier: async () => void (await member.membership.memberList(true)),
      isRemoved: (id) => host.isRemoved(id),
      connectedSince: (id) => this.#transport?.activeSince(id),
      plannedUrls: (id) => mover.plannedUrls(id),
      formerHosts: () => mover.formerHosts,
      connect: (peer) => connectToPeer(peer, cluster, connector),
    };
    pki.start(
      cluster,
      [clients, peers].flatMap((side) => side ?? []),
      createTrustStore(member),
    );
  }

  #connect(
    local: Identity,
    host: PeerHandler,
    settings: MemberSettings,
    reached: ReachedUrls,
  ): Transport {
    const { config, env } = this.#options;
    const identity = { ...local, originId: () => host.originId };
    const { log } = env;
    const pki = this.#tls?.pki;
    const silenceMs = peerTimeoutMs(electionTimeoutMs(settings));
    const transport = new PeerTransport({
      dialer: this.#dialer,
      env,
      identity,
      localUrls: config.peerUrls,
      reached,
      leaderPriority: config.flags["leader-priority"],
      requestTimeoutMs: requestTimeoutMs(settings),
      dialTimeoutMs: Math.max(DIAL_TIMEOUT_MS, silenceMs),
      streamIdleTimeoutMs: Math.max(config.flags["raft-write-timeout"], silenceMs),
      receiver: host,
      onRemoved: (by) => host.removedFromCluster(by),
      onClusterMismatch: (id, clusterId) => host.reportClusterMismatch(id, clusterId),
    });
    this.#transport = transport;
    const readTimeoutMs = Math.max(config.flags["raft-read-timeout"], silenceMs);
    this.#peerHost = host;
    const certificates =
      pki && ((name: string, request: unknown) => pki.handlePeerRequest(name, request));
    this.#peers.serve({
      identity,
      host,
      transport,
      log,
      certificates,
      requiresTls: () => this.#member !== undefined && requiresTls(this.#member.core.state),
      rescues: () => this.#member?.features.rescue.monitor,
      streamIdleTimeoutMs: readTimeoutMs,
    });
    return this.#migration.connect(transport, host);
  }
}
