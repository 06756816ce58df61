/** A simulated machine whose member runs with `--auto-join`. */
import { AutoJoin } from "../../../packages/server/src/features/auto-join/auto-join.ts";
import type {
  AutoJoinPeers,
  LocalSettings,
  ProbeResponse,
} from "../../../packages/server/src/features/auto-join/protocol.ts";
import { MemoryFileSystem } from "../../../packages/server/src/base/env/testing/memory-file-system.ts";
import {
  type KvorumDeps,
  type KvorumMember,
  startMember,
} from "../../../packages/server/src/features/features.ts";
import type { Prng } from "../../../packages/server/src/base/lib/testing/prng.ts";
import type { MemberSettings } from "../../../packages/server/src/member/member-options.ts";
import { CLUSTER_TOKEN } from "../../../packages/server/src/testing/sim/cluster-config.ts";
import { isPlainLearner } from "../../../packages/server/src/store/membership/member.ts";
import type { AuditedChange } from "../../../packages/server/src/base/lib/membership-audit.ts";
import {
  type CommitRecorder,
  Violation,
} from "../../../packages/server/src/testing/sim/commit-record.ts";
import type { SimClock, SimTime } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import { SimMember } from "../../../packages/server/src/testing/sim/sim-member.ts";
import type { SimNetwork } from "../../../packages/server/src/testing/sim/sim-network.ts";

const JOIN_TIMEOUT_MS = 3_600_000;
const REQUEST_TIMEOUT_MS = 5_000;

export interface World {
  readonly time: SimTime;
  readonly prng: Prng;
  readonly network: SimNetwork;
  readonly settings: MemberSettings;
  readonly machines: readonly Machine[];
  /** Machines that no member lists. */
  readonly unlisted: readonly Machine[];
  /** Injects a bug: a probe that fails reports an empty member. */
  readonly takesSilenceForEmpty: boolean;
  /** Called at each start, for the machine's `--initial-cluster`. */
  listFor(machine: Machine): readonly Machine[];
  isPartitioned(from: Machine, to: Machine): boolean;
  /** The network identifies members by ID, so call this when a machine gets a new one. */
  applyPartitions(): void;
  /** Throws if another machine holds data of a different cluster. */
  recorderOf(clusterId: bigint): CommitRecorder;
  report(event: string): void;
  fail(error: Error): void;
}

/** A disk that was detached from its machine. */
export interface Volume {
  readonly files: MemoryFileSystem;
  readonly clusterId: bigint | undefined;
  readonly auditLog: string | undefined;
}

export class Machine {
  readonly name: string;
  readonly peerUrl: string;
  isReadReplica: boolean;
  identity: { readonly memberId: bigint; readonly clusterId: bigint } | undefined;
  /** The cluster whose data this machine is known to hold. */
  heldClusterId: bigint | undefined;
  /** True if the member has served clients since it joined. Its data then survives a crash. */
  hasServed = false;
  /** Stands for the settings that are saved on the disk. */
  auditLog: string | undefined;
  /** True if the machine is switched off as soon as it is admitted. */
  abandonsJoin = false;
  /** True if it admits others without a record, which keeps them learners. */
  omitsRecords = false;
  readonly #world: World;
  #files: MemoryFileSystem;
  #sim: SimMember | undefined;
  #process:
    | { readonly autoJoin: AutoJoin; readonly clock: SimClock; isServing: boolean }
    | undefined;

  constructor(world: World, name: string, isReadReplica: boolean) {
    this.#world = world;
    this.name = name;
    this.peerUrl = `http://${name}:2380`;
    this.isReadReplica = isReadReplica;
    this.#files = this.#createDisk();
  }

  get sim(): SimMember | undefined {
    return this.#sim?.isRunning === true ? this.#sim : undefined;
  }

  get isServing(): boolean {
    return this.sim !== undefined && this.#process?.isServing === true;
  }

  get waitReason(): string | undefined {
    return this.#process?.autoJoin.waitReason;
  }

  start(removedFrom?: bigint): void {
    if (this.sim !== undefined) return;
    this.#sim = this.#createMember(removedFrom);
    this.#sim.start();
  }

  crash(): void {
    this.#sim?.retire();
    if (!this.hasServed) this.heldClusterId = undefined;
  }

  loseDisk(): Volume {
    this.#world.report(`${this.name} loses its disk`);
    this.crash();
    const volume = { files: this.#files, clusterId: this.heldClusterId, auditLog: this.auditLog };
    this.hasServed = false;
    this.heldClusterId = this.auditLog = undefined;
    this.#files = this.#createDisk();
    return volume;
  }

  /** Stops the machine, whose current disk is lost. */
  attach({ files, auditLog }: Volume): void {
    this.loseDisk();
    this.#world.report(`${this.name} gets its volume back`);
    this.#files = files;
    this.auditLog = auditLog;
  }

  #createDisk(): MemoryFileSystem {
    const { time, prng } = this.#world;
    const limitMs = prng.nextFloat() * 10;
    return new MemoryFileSystem({
      clock: time.createClock(),
      latencyMs: () => prng.nextFloat() * limitMs,
    });
  }

  #createMember(removedFrom: bigint | undefined): SimMember {
    const world = this.#world;
    const { name } = this;
    const { time, prng, network } = world;
    const recorder = (): CommitRecorder => {
      this.heldClusterId = this.identity!.clusterId;
      return world.recorderOf(this.heldClusterId);
    };
    return new SimMember({
      name,
      time,
      prng,
      network,
      files: this.#files,
      record: {
        recordApplied: (id, entry, nowMs) => recorder().recordApplied(id, entry, nowMs),
        recordLeader: (id, term) => recorder().recordLeader(id, term),
      },
      settings: {
        ...world.settings,
        flags: { ...world.settings.flags, "join-timeout": JOIN_TIMEOUT_MS },
        name,
        clientURLs: [`http://${name}:2379`],
      },
      bootstrap: {
        name,
        initialCluster: [],
        initialClusterState: "new",
        initialClusterToken: CLUSTER_TOKEN,
        advertisePeerURLs: [this.peerUrl],
        fetchMembership: () => Promise.resolve(undefined),
      },
      deps: (clock, defaults) => {
        this.#process = {
          autoJoin: this.#createAutoJoin(clock, defaults, removedFrom),
          clock,
          isServing: false,
        };
        return {
          auditMembership: (change) => {
            this.#checkRemoval(change);
            return () => {};
          },
          // The process outlives a member that was removed.
          onStopped: (failure) => {
            if (failure !== undefined) return defaults.onStopped(failure);
            if (!clock.isAlive) return;
            network.detach(this.identity!.memberId);
            this.#process!.isServing = false;
            const { autoJoin } = this.#process!;
            if (this.sim?.member !== undefined) void autoJoin.onRemoved();
            else autoJoin.onStoppedEarly(() => defaults.onStopped(undefined));
          },
          connect: (identity, host) => {
            this.identity = identity;
            world.applyPartitions();
            return defaults.connect(identity, host);
          },
        };
      },
      start: (settings, deps) => this.#startMember(settings, deps),
      diskLatencyMs: 10,
      applyMs: 0,
      clockReadMs: 0,
      skipsWalSync: false,
      report: (event) => world.report(event),
      onViolation: (error) => world.fail(error),
      onRetired: (refusal) => world.fail(refusal ?? new Violation(`${name} has exited`)),
    });
  }

  async #startMember(settings: MemberSettings, deps: KvorumDeps): Promise<KvorumMember> {
    const process = this.#process!;
    const member = await process.autoJoin.start((initialState) =>
      startMember(settings, { ...deps, bootstrap: { ...deps.bootstrap, initialState } }),
    );
    if (this.omitsRecords) {
      member.features.join.service.admissions.recordAutoJoin = () => Promise.resolve();
    }
    process.autoJoin.finish(member).then(
      () => {
        process.isServing = this.hasServed = true;
      },
      (error: unknown) => this.#world.report(`${this.name} does not serve: ${String(error)}`),
    );
    return member;
  }

  #createAutoJoin(clock: SimClock, { env }: KvorumDeps, removedFrom: bigint | undefined): AutoJoin {
    const { name, isReadReplica } = this;
    const listed = this.#world.listFor(this);
    const peers: AutoJoinPeers = {
      probe: (url, request) => {
        const response = this.#request(clock, url, async (peer) => peer.probe(request));
        if (!this.#world.takesSilenceForEmpty) return response;
        return response.catch(() => this.#machineAt(url).#describeAsEmpty(listed));
      },
      getSettings: (url, request) =>
        this.#request(clock, url, (peer) => peer.getSettings(request, { address: name })),
      admit: async (url, request) => {
        const response = await this.#request(clock, url, (peer) =>
          peer.admit(request, { address: name }),
        );
        if (this.abandonsJoin) {
          this.crash();
          return new Promise(() => {});
        }
        // A removed member now discards its data.
        this.heldClusterId = undefined;
        this.hasServed = false;
        return response;
      },
    };
    const settings = {
      name,
      token: CLUSTER_TOKEN,
      peerUrls: [this.peerUrl],
      listed: listed.map(({ name, peerUrl }) => ({ name, peerURLs: [peerUrl] })),
      mayBootstrap: !isReadReplica && listed.includes(this),
      isReadReplica,
      restores: false,
      enablesAuth: false,
      isOpen: true,
      electionTimeoutMs: 1000,
      dataDir: "/data",
      walDir: this.#world.settings.walDirectory,
    };
    const initialData = {
      observe: () => Promise.resolve({}),
      restore: () => Promise.reject(new Error("no member has --initial-restore-from")),
    };
    const startOver = (from: bigint | undefined): void => {
      this.crash();
      this.start(from);
    };
    const local = this.#createLocalSettings();
    return new AutoJoin({ settings, env, peers, initialData, removedFrom, local, startOver });
  }

  #createLocalSettings(): LocalSettings {
    const { auditLog } = this;
    return {
      saved:
        auditLog === undefined
          ? undefined
          : { peerUrls: [], flags: { "audit-log": auditLog }, neededFlags: [] },
      isStale: () => false,
      share: () => Promise.resolve({ flags: {}, neededFlags: [], crls: {} }),
      adopt: ([{ saved }]) => {
        this.auditLog ??= saved?.flags["audit-log"];
        return Promise.resolve(this.auditLog !== auditLog);
      },
    };
  }

  /** The simulated clusters allow one learner. */
  #checkRemoval({ action, memberId, name, reason }: AuditedChange): void {
    if (action !== "member.remove") return;
    this.#world.report(`${this.name} removes ${name}: ${reason}`);
    const members = this.sim?.member?.core.members ?? [];
    const isVoter = members.some(({ id, isLearner }) => id === memberId && !isLearner);
    if (isVoter && (reason !== "replaced" || members.some(isPlainLearner))) {
      this.#world.fail(new Violation(`voter ${name} is removed, although no successor can join`));
    }
  }

  #machineAt(url: string): Machine {
    return [...this.#world.machines, ...this.#world.unlisted].find(
      ({ peerUrl }) => peerUrl === url,
    )!;
  }

  #describeAsEmpty(listed: readonly Machine[]): ProbeResponse {
    const { name, isReadReplica } = this;
    const empty = {
      processId: "silent",
      listed: listed.map((machine) => machine.name).sort(),
      mayBootstrap: !isReadReplica,
      isReadReplica,
      restores: false,
      isClaiming: false,
    };
    return { name, token: CLUSTER_TOKEN, empty };
  }

  /** A request can arrive after its sender has died or given up. */
  #request<T>(clock: SimClock, url: string, handle: (peer: AutoJoin) => Promise<T>): Promise<T> {
    const world = this.#world;
    const peer = this.#machineAt(url);
    const transmit = (from: Machine, to: Machine, deliver: () => void): void => {
      if (world.isPartitioned(from, to) || world.prng.chance(world.network.faults.loss)) return;
      const delayMs = world.prng.chance(0.02)
        ? world.prng.nextFloat() * 8_000
        : world.network.delayMs();
      world.time.createClock().setTimer(delayMs, deliver);
    };
    return new Promise((resolve, reject) => {
      clock.setTimer(REQUEST_TIMEOUT_MS, () => reject(new Error("no response")));
      const respond = (settle: () => void): void => transmit(peer, this, () => clock.defer(settle));
      transmit(this, peer, () => {
        const process = peer.#process;
        if (process?.clock.isAlive !== true) {
          return respond(() => reject(new Error("connection refused")));
        }
        process.clock.defer(() => {
          handle(process.autoJoin).then(
            (response) => respond(() => resolve(response)),
            (error: unknown) => respond(() => reject(error)),
          );
        });
      });
    });
  }
}
