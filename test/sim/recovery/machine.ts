/** A machine of the recovery simulation. It traces its member's states, and reports every unexpected exit. */
import { RangeRequest } from "@kvorum/proto";
import { MemoryFileSystem } from "../../../packages/server/src/base/env/testing/memory-file-system.ts";
import type { DirectoryNode } from "../../../packages/server/src/base/env/testing/memory-inode.ts";
import {
  type BootstrapOptions,
  StartError,
} from "../../../packages/server/src/member/bootstrap/bootstrap.ts";
import type {
  RescueReply,
  RescueReport,
} from "../../../packages/server/src/store/membership/rescue.ts";
import { rangeSync } from "../../../packages/server/src/store/mvcc/testing/range-sync.ts";
import { CLUSTER_TOKEN } from "../../../packages/server/src/testing/sim/cluster-config.ts";
import { ALL_KEYS } from "../../../packages/server/src/testing/sim/reference-model.ts";
import type { SimClock } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import { SimMember } from "../../../packages/server/src/testing/sim/sim-member.ts";
import type { SimNetwork } from "../../../packages/server/src/testing/sim/sim-network.ts";
import { ClientPort } from "./client-port.ts";
import { type State, toState } from "./trace.ts";
import type { World } from "./world.ts";
import type { KvorumMember, KvorumDeps } from "../../../packages/server/src/features/features.ts";

export const PREVIOUS_RELEASE = "0.9.0";

export type Membership = Pick<
  BootstrapOptions,
  "initialCluster" | "initialClusterState" | "memberId"
>;

export interface DiskImage {
  readonly files: DirectoryNode;
  readonly revision: number;
  readonly memberIds: readonly bigint[];
}

export class Machine {
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly network: SimNetwork;
  readonly files: MemoryFileSystem;
  /** The states that this member has gone through itself, by revision. */
  readonly states = new Map<number, State>();
  images: DiskImage[] = [];
  membership: Membership = { initialCluster: [], initialClusterState: "new" };
  id: bigint | undefined;
  starts = 0;
  /** True if the member has served clients, so that its disk holds the cluster's data. */
  wasReady = false;
  wasReverted = false;
  /** True if a member has applied this one's removal. */
  isRemoved = false;
  /** True if a disk has been reverted to a time before this member's removal. */
  isRemovalUndone = false;
  /** True if it was rescued after its removal, beside the running cluster. */
  isRival = false;
  /** True if a rescue has left it out. */
  isExcluded = false;
  /** True while an operator keeps it stopped. */
  isHeld = false;
  /** True if it has exited for a valid reason, and would do so again. */
  hasExited = false;
  readonly #world: World;
  readonly #diskLatencyMs: number;
  #sim: SimMember | undefined;
  #process: { clock: SimClock; deps: KvorumDeps; port?: ClientPort; state?: State } | undefined;
  #wallSkewMs = 0;
  #wasDiskFull = false;

  constructor(world: World, name: string, network: SimNetwork) {
    const { prng, time } = world;
    this.#world = world;
    this.name = name;
    this.peerUrl = `http://${name}:2380`;
    this.clientUrl = `http://${name}:2379`;
    this.network = network;
    this.#diskLatencyMs = prng.nextFloat() * (prng.chance(0.2) ? 30 : 4);
    const latencyMs = (): number => prng.nextFloat() * this.#diskLatencyMs;
    this.files = new MemoryFileSystem({ clock: time.createClock(), latencyMs });
  }

  /** Undefined while the machine is stopped. A crashed one restarts by itself. */
  get sim(): SimMember | undefined {
    return this.#sim?.isRetired === false ? this.#sim : undefined;
  }

  get member(): KvorumMember | undefined {
    return this.sim?.member;
  }

  /** A removed member has no right to fence anyone, unless the cluster has lost the record of its removal. */
  get mayBeFenced(): boolean {
    return (
      this.isExcluded ||
      this.#world.machines.some((other) => other.isRival && other.isRemovalUndone)
    );
  }

  get wasDiskFull(): boolean {
    return this.#wasDiskFull || this.#sim?.wasDiskFull === true;
  }

  get port(): ClientPort | undefined {
    const [member, process] = [this.member, this.#process];
    if (member === undefined || process === undefined) return undefined;
    const { deps, clock } = process;
    process.port ??= new ClientPort(member, deps.env, clock, (error) => this.#onFailure(error));
    return process.port;
  }

  start(): void {
    if (this.isHeld || this.hasExited || this.sim?.isRunning === true) return;
    this.#wasDiskFull = this.wasDiskFull;
    this.#sim = this.sim ?? this.#createMember();
    this.#sim.start();
  }

  /** Cuts the power until the next `start`. */
  stop(): void {
    this.sim?.retire();
  }

  /** True if peers see this member as the previous release, without capabilities. It runs the current code regardless. */
  get isOutdated(): boolean {
    return this.network.releases.has(this.id ?? 0n);
  }

  set isOutdated(isOutdated: boolean) {
    if (isOutdated) this.network.releases.set(this.id ?? 0n, PREVIOUS_RELEASE);
    else this.network.releases.delete(this.id ?? 0n);
  }

  setWallSkew(skewMs: number): void {
    this.#wallSkewMs = skewMs;
    if (this.#process !== undefined) this.#process.clock.wallSkewMs = skewMs;
  }

  /** The real transport keeps a stream to every peer, whereas Raft's followers send nothing to one another. */
  sendHeartbeats(): void {
    const { member, id } = this;
    if (member === undefined || id === undefined) return;
    for (const peer of member.core.members) {
      if (peer.id !== id && !member.features.rescue.monitor.isExcluded(peer.id)) {
        this.network.transmit(id, peer.id, () => {});
      }
    }
  }

  saveImage(): void {
    if (this.port?.isReady !== true) return;
    const { state, members } = this.port.member.core;
    const memberIds = members.map(({ id }) => id);
    this.images.push({
      files: this.files.saveImage(),
      revision: state.store.currentRevision,
      memberIds,
    });
  }

  revert({ files, memberIds }: DiskImage): void {
    for (const other of this.#world.machines) {
      if (other.isRemoved && memberIds.includes(other.id ?? 0n)) other.isRemovalUndone = true;
    }
    this.stop();
    this.files.loadImage(files);
    this.wasReverted = true;
    this.hasExited = false;
  }

  /** Adds the member's state to the trace, and checks that it has kept every write. */
  observe(): void {
    const [port, process] = [this.port, this.#process];
    if (port === undefined || process === undefined) return;
    const { store, cluster } = port.member.core.state;
    this.id = port.member.identity.memberId;
    this.wasReady ||= port.isReady;
    for (const other of this.#world.machines) {
      if (other.network === this.network && cluster.isRemoved(other.id ?? 0n)) {
        other.isRemoved = true;
      }
    }
    const [previous, current] = [process.state, store.currentRevision];
    if (current === previous?.revision || store.isClosed) return;
    const readState = (revision: number): State =>
      toState(revision, rangeSync(store, RangeRequest.create({ ...ALL_KEYS, revision })).kvs);
    if (previous === undefined) {
      for (const revision of this.states.keys()) {
        if (revision > current) this.states.delete(revision);
      }
      // A member replays its log before it can be observed, and may be the only one that has applied those entries.
      const { trace } = this.#world;
      for (let revision = current - 1; revision >= Math.max(1, store.compactRevision); revision--) {
        if (trace.statesAt(revision).length > 0) break;
        trace.addState(readState(revision));
      }
    }
    // A long entry, such as a restore, ends after its hook has run.
    const first = Math.max(
      (previous?.revision ?? current - 1) + 1,
      current - 1,
      store.compactRevision,
    );
    for (let revision = Math.min(first, current); revision <= current; revision++) {
      process.state = this.#world.trace.addState(readState(revision));
      this.states.set(revision, process.state);
    }
    for (const [key, before] of previous?.values ?? []) {
      const after = process.state?.values.get(key) ?? "";
      if (!this.#world.trace.isLost(key, before, after, "member")) continue;
      this.#world.fail(`${this.name} has dropped ${key}=${before}, and holds "${after}"`);
    }
  }

  #createMember(): SimMember {
    const world = this.#world;
    const { name, network, files } = this;
    const { time, prng } = world;
    return new SimMember({
      name,
      time,
      prng,
      network,
      files,
      record: { recordApplied: () => this.observe(), recordLeader: () => {} },
      settings: { ...world.settings, name, clientURLs: [this.clientUrl] },
      bootstrap: {
        ...this.membership,
        name,
        advertisePeerURLs: [this.peerUrl],
        initialClusterToken: CLUSTER_TOKEN,
        fetchMembership: (url) => {
          const member = world.find(url)?.member;
          return Promise.resolve(member && { ...member.identity, members: member.core.members });
        },
      },
      deps: (clock, defaults) => {
        this.starts++;
        clock.wallSkewMs = this.#wallSkewMs;
        this.#process = { clock, deps: defaults };
        return {
          ...world.archives.memberDeps(name, clock),
          exchangeRescueReports: ({ memberId }, url, report) =>
            this.#exchange(clock, memberId, url, report),
        };
      },
      diskLatencyMs: this.#diskLatencyMs,
      readLatencyMs: prng.nextFloat() * (prng.chance(0.4) ? 120 : 8),
      applyMs: 0,
      clockReadMs: prng.chance(0.3) ? prng.nextFloat() / 2 : 0,
      skipsWalSync: false,
      report: (event) => {
        // The history before a snapshot is fetched from peers only if they have it.
        if (event.endsWith("applied snapshot")) this.states.clear();
        world.report(event);
      },
      onViolation: (error) => this.#onFailure(error),
      onRetired: (refusal) => this.#onRetired(refusal),
    });
  }

  async #exchange(
    clock: SimClock,
    from: bigint,
    url: string,
    report: RescueReport,
  ): Promise<RescueReply> {
    const { network } = this;
    await clock.sleep(network.delayMs());
    const peer = this.#world.find(url);
    const member = peer?.network === network ? peer.member : undefined;
    const to = member?.identity.memberId ?? 0n;
    const isCut = network.isDisconnected(from, to) || network.isDisconnected(to, from);
    if (member === undefined || isCut) return undefined;
    const isRemoved = network.node(to)?.isRemoved(from) === true;
    const reply = structuredClone(
      member.features.rescue.monitor.respond(structuredClone(report), isRemoved),
    );
    await clock.sleep(network.delayMs());
    return reply;
  }

  /** A member whose disk was reverted may notice that it has lost entries, and exit with advice. */
  #onFailure(error: Error): void {
    if (!(error instanceof StartError && this.wasReverted)) {
      return this.#world.fail(`${this.name} exits: ${error.message}`, error);
    }
    this.hasExited = true;
    this.stop();
  }

  #onRetired(refusal: StartError | undefined): void {
    this.hasExited = true;
    if (this.isRemoved || this.mayBeFenced || (!this.wasReady && refusal !== undefined)) return;
    this.#world.fail(`${this.name} exits: ${refusal?.message ?? "it considers itself removed"}`);
  }
}
