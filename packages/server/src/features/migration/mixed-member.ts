/** A member's part in a cluster that is migrating from etcd. This module is loaded only then. */
import { getEtcdMinor, type MigrationDetails, type PeerLink, quorumSize } from "@kvorum/proto";
import { hasNoPassword } from "../../store/auth/auth-store.ts";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Env } from "../../base/env/env.ts";
import { OVERWRITE, replaceFile, withFile, writeChunks } from "../../base/env/file-io.ts";
import { FileSource } from "../../base/env/random-access-source.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import type { FeatureHost, RunningFeature } from "../../member/feature.ts";
import type { PeerHandler, Transport } from "../../member/interfaces.ts";
import { type MemberSettings, requestTimeoutMs } from "../../member/member-options.ts";
import type { OpenedMember } from "../../member/open-member.ts";
import { formatId } from "../../store/membership/member.ts";
import type { Dialer } from "../../member/peer/dialer.ts";
import type { PeerServer } from "../../member/peer/server.ts";
import type { Message } from "../../consensus/raft/messages.ts";
import { backupOriginKey, backupRecordKey } from "../../store/state/backup-store.ts";
import type { Backend } from "../../store/storage/backend.ts";
import { buckets } from "../../store/storage/buckets.ts";
import { checkRestartFlags, STOPPED_FILE, UNDECIDED_VERSION } from "./start-checks.ts";
import { importDatabase, readDatabaseHeader } from "./database.ts";
import { checkPeerUrls, checkProposal } from "./etcd-protocol/allowlist.ts";
import { getSnapshotMembership } from "./etcd-membership.ts";
import { EtcdRoutes } from "./etcd-routes.ts";
import type { EtcdPeer } from "./etcd-peer.ts";
import { HashVerifier } from "./hash-verifier.ts";
import { MixedTransport } from "./mixed-transport.ts";
import { V2KeyTracker } from "./v2-key-tracker.ts";
import { GATE_KEY, VersionGate } from "./version-gate.ts";
import type { ProposedChange } from "../../member/cluster-rules.ts";
import type { RaftRequest } from "../../store/state/raft-request.ts";
import type { MixedRole } from "./migration-rules.ts";

export interface MigrationOptions {
  readonly env: Env;
  readonly settings: MemberSettings;
  readonly dialer: Dialer;
  readonly server: Pick<PeerServer, "extend">;
}

const SNAPSHOT_FILE = "etcd-snapshot.tmp";
/** Every supported version accepts a peer that claims this one. */
const FALLBACK_VERSION = "3.5.0";

export class MixedMember implements MixedRole {
  readonly #options: MigrationOptions;
  readonly #opened: OpenedMember;
  readonly #gate: VersionGate;
  #transport!: MixedTransport;
  #host: FeatureHost | undefined;
  #isStopping = false;
  #isDeciding = false;
  /**
   * etcd does not count a snapshot as applied until an entry follows it. Until then it rejects all requests, including
   * the one with which it becomes ready.
   *
   * The first leadership needs an entry too. A directory that etcdutl 3.5 has restored has the cluster version in its
   * database, where Kvorum reads it, but not in its v2 store, where etcd 3.5 does.
   */
  #needsEntry = true;
  readonly #v2Keys = new V2KeyTracker();

  private constructor(options: MigrationOptions, opened: OpenedMember) {
    this.#options = options;
    this.#opened = opened;
    this.#gate = new VersionGate({
      state: opened.state,
      memberId: opened.identity.memberId,
      isShadow: () => this.isShadow,
      findPeer: (id) => this.#transport.findPeer(id),
    });
  }

  /** Rejects with StartError if the member must not take part. */
  static async open(options: MigrationOptions, opened: OpenedMember): Promise<MixedMember> {
    const { env, settings } = options;
    const { state, store } = opened;
    const memberDir = `${store.dataDirectory}/member`;
    checkRestartFlags(settings.flags, state.cluster.version);
    await env.fs.remove(`${memberDir}/${SNAPSHOT_FILE}`);
    const isNew = !state.cluster.isMigrating || !state.backend.get(buckets.meta, GATE_KEY);
    if (!state.cluster.isMigrating) state.cluster.beginMigration();
    const member = new MixedMember(options, opened);
    if (isNew) await state.checkpoint();
    return member;
  }

  /** The links to etcd members. */
  get links(): PeerLink[] {
    return this.#transport.links;
  }

  connect(native: Transport, host: PeerHandler): Transport {
    const { env, settings, dialer, server } = this.#options;
    const { state, identity } = this.#opened;
    const common = {
      identity,
      host,
      localVersion: () => this.#version ?? FALLBACK_VERSION,
    };
    this.#transport = new MixedTransport({
      ...common,
      env,
      dialer,
      native,
      state,
      isShadow: () => this.isShadow,
      findProblem: (version) => this.#gate.findProblem(version),
      localUrls: settings.flags["initial-advertise-peer-urls"].map(({ text }) => text),
      requestTimeoutMs: requestTimeoutMs(settings),
      inspect: (message) => this.#v2Keys.receive(message),
      onSnapshotSent: () => void (this.#needsEntry = true),
    });
    server.extend(
      new EtcdRoutes({
        ...common,
        clock: env.clock,
        transport: this.#transport,
        isMigrating: () => state.cluster.isMigrating,
        clusterVersion: () => this.#version ?? UNDECIDED_VERSION,
        receiveSnapshot: (message, chunks) =>
          host.receiveSnapshot(message, (backend) =>
            this.#importSnapshot(message, chunks, backend),
          ),
      }),
    );
    return this.#transport;
  }

  attach(host: FeatureHost): RunningFeature {
    const { state, maintenance, core } = host;
    this.#host = host;
    const isLeader = ({ id }: { id: bigint }): number => Number(id === core.driver.leader);
    const verifier = new HashVerifier({
      env: this.#options.env,
      currentRevision: () => state.store.currentRevision,
      hashLocally: (revision) => maintenance.hashKV({ revision }),
      peers: () => this.#admittedPeers.sort((a, b) => isLeader(a) - isLeader(b)),
      onMismatch: (revision, ids) => this.#onMismatch(revision, ids),
    });
    let isReady = false;
    void host.ready.then(() => {
      isReady = true;
      const users = this.#findEmptyPasswords();
      if (users.length === 0) return;
      this.#options.env.log.warn("users have no password", {
        users,
        remedy: 'run "kvorumctl user passwd NAME" for each, unless it was removed on purpose',
      });
    });
    return {
      tick: (nowMs) => {
        if (!state.cluster.isMigrating) return this.#transport.closeEtcd();
        this.#gate.update();
        for (const peer of this.#transport.etcdPeers) peer.checkVersion();
        if (!isReady) return;
        this.#checkV2Keys();
        verifier.tick(nowMs);
        this.#proposeVersion(host);
      },
      stop: () => void (this.#isStopping = true),
      details: () => (state.cluster.isMigrating ? { migration: this.#describe(verifier) } : {}),
    };
  }

  checkProposal(proposal: RaftRequest | ProposedChange): void {
    const { state } = this.#opened;
    if (!state.cluster.isMigrating) return;
    if (this.isShadow) {
      throw failedPrecondition(
        "this is a shadow member, which only reads: send the request to an etcd member",
      );
    }
    if ("kind" in proposal) checkProposal(proposal, state);
    else checkPeerUrls(proposal.peerURLs);
    this.#gate.checkProposal(proposal);
  }

  get #admittedPeers(): EtcdPeer[] {
    return this.#transport.etcdPeers.filter(({ problem }) => problem === undefined);
  }

  /** A restored cluster has no version until its leader decides one. Until then, that of the etcd members applies. */
  get #version(): string | undefined {
    const minors = this.#admittedPeers.flatMap(({ version }) => getEtcdMinor(version) ?? []);
    const { version, etcdMinor } = this.#opened.state.cluster;
    const minor = getEtcdMinor(version) ?? Math.min(...minors);
    if (Number.isFinite(minor)) return `3.${minor}.0`;
    return etcdMinor === 4 ? version : undefined;
  }

  /** Setting the same version again changes nothing, so it also serves as the entry after a snapshot. */
  #proposeVersion({ state, core }: FeatureHost): void {
    if (!core.driver.isLeader || this.#isDeciding) return;
    const ver = this.#version;
    if (ver === undefined || (ver === state.cluster.version && !this.#needsEntry)) return;
    this.#isDeciding = true;
    this.#needsEntry = false;
    void core.proposals
      .submit("clusterVersionSet", { ver }, MEMBER)
      .then(undefined, () => (this.#needsEntry = true))
      .then(() => (this.#isDeciding = false));
  }

  /** A promotion ends the role, because a voter may have to lead. */
  get isShadow(): boolean {
    const { state, identity } = this.#opened;
    const isVoter = state.cluster.member(identity.memberId)?.isLearner === false;
    return this.#options.settings.flags.shadow !== "" && state.cluster.isMigrating && !isVoter;
  }

  #describe({ verifiedRevision, mismatchRevision }: HashVerifier): MigrationDetails {
    const withheld = this.#transport.etcdPeers.find(
      (peer) => peer.withheld !== undefined,
    )?.withheld;
    const emptyPasswords = this.#findEmptyPasswords().length;
    const { version } = this.#opened.state.cluster;
    const ignoredPeers = this.#transport.etcdPeers
      .filter(({ problem }) => problem !== undefined)
      .map((peer) => ({ id: formatId(peer.id), version: peer.version! }));
    return {
      name: this.#options.settings.name,
      isShadow: this.isShadow,
      verifiedRevision,
      ...(version !== undefined && { etcdVersion: version }),
      usage: this.#gate.usage,
      ...(ignoredPeers.length > 0 && { ignoredPeers }),
      ...(mismatchRevision !== undefined && { mismatchRevision }),
      ...(withheld !== undefined && { withheld }),
      ...(emptyPasswords > 0 && { emptyPasswords }),
      ...(this.#v2Keys.problem !== undefined && { hasV2Keys: true }),
    };
  }

  /** Kvorum 0.4.0 stored no hash for a password that etcd 3.4 had logged. A removal through etcd has the same result. */
  #findEmptyPasswords(): string[] {
    const { auth } = this.#opened.state;
    return auth.userNames.filter(
      (name) => auth.user(name).password.length === 0 && !hasNoPassword(auth.user(name)),
    );
  }

  async #importSnapshot(
    { snapshot }: Message,
    chunks: AsyncIterable<Uint8Array>,
    backend: Backend,
  ): Promise<void> {
    const { fs } = this.#options.env;
    const { state, store } = this.#opened;
    const { metadata } = snapshot!;
    const path = `${store.dataDirectory}/member/${SNAPSHOT_FILE}`;
    try {
      await withFile(fs, path, OVERWRITE, (file) => writeChunks(file, chunks));
      await using source = await FileSource.open(fs, path);
      const header = await readDatabaseHeader(source);
      // The entries in between would be applied twice.
      if (header.index > metadata.index) {
        throw new Error("etcd's database is newer than its snapshot");
      }
      const membership = getSnapshotMembership(snapshot!, header);
      await importDatabase(source, { ...header, ...membership }, metadata, backend);
      this.#v2Keys.restore(snapshot!);
    } catch (error) {
      this.#options.env.log.warn("failed to receive a snapshot from etcd", { error });
      throw error;
    } finally {
      await fs.remove(path);
    }
    // A shadow member's backup continues, after a gap.
    for (const [bucket, key] of [
      [buckets.meta, GATE_KEY],
      [buckets.meta, backupRecordKey],
      [buckets.cluster, backupOriginKey],
    ] as const) {
      const value = state.backend.get(bucket, key);
      if (value !== undefined) backend.put(bucket, key, value);
    }
  }

  #checkV2Keys(): void {
    const wasReported = this.#v2Keys.problem !== undefined;
    this.#v2Keys.advance(this.#opened.state.applied.index);
    const { problem } = this.#v2Keys;
    if (problem === undefined || wasReported) return;
    if (this.isShadow) this.#stop(problem);
    else this.#options.env.log.error(problem);
  }

  /** A voter stops only if the cluster keeps a quorum of the etcd members that contradict it. */
  #onMismatch(revision: number, ids: readonly bigint[]): void {
    const { state, identity } = this.#opened;
    const voters = state.cluster.voters().map(({ id }) => id);
    const isOutvoted = ids.filter((id) => voters.includes(id)).length >= quorumSize(voters.length);
    const problem = `this member's data differs from etcd's at revision ${revision}`;
    if (isOutvoted || !voters.includes(identity.memberId)) return this.#stop(problem);
    this.#options.env.log.error(problem, {
      "remote-peer-ids": ids.map(formatId),
      remedy: 'keep all data directories, and run "kvorumctl migrate status"',
    });
  }

  #stop(problem: string): void {
    const { fs, log } = this.#options.env;
    const { store, identity } = this.#opened;
    if (this.#isStopping) return;
    this.#isStopping = true;
    const reason =
      `${problem}; it has stopped itself, and etcd is unaffected: run "kvorumctl member remove ` +
      `${formatId(identity.memberId)}", and do not reuse ${store.dataDirectory}`;
    void replaceFile(fs, `${store.dataDirectory}/member`, STOPPED_FILE, Buffer.from(`${reason}\n`))
      .catch((error: unknown) => log.warn("failed to record why the member stops", { error }))
      .then(() => this.#host?.stop(new StartError(reason)));
  }
}
