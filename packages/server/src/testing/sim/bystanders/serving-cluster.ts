/** A simulated cluster whose members serve gRPC under limits on their memory, quota and disk. */
import { lowDiskBytes } from "../../../base/env/disk-space-monitor.ts";
import type { DiskSpace } from "../../../base/env/file-system.ts";
import type { AutoCompaction } from "../../../base/lib/auto-compaction.ts";
import type { Prng } from "../../../base/lib/testing/prng.ts";
import { createFeatures } from "../../../features/features.ts";
import type { Feature, RunningFeature } from "../../../member/feature.ts";
import { Member } from "../../../member/member.ts";
import type { MemberSettings } from "../../../member/member-options.ts";
import { fixedBudgets } from "../../../member/memory/fixed-budgets.ts";
import type { SpaceGuard } from "../../../member/space/space-guard.ts";
import { CLUSTER_TOKEN, initialMember, SIM_FLAGS, TICK_MS } from "../cluster-config.ts";
import { CommitRecorder } from "../commit-record.ts";
import type { SimTime } from "../sim-clock.ts";
import { SimMember } from "../sim-member.ts";
import { SimNetwork } from "../sim-network.ts";
import { ClientPort, NOMINAL_MEMORY_BYTES, type PortLimits } from "./client-port.ts";
import { MIB } from "./draw.ts";

export interface Limits extends PortLimits {
  readonly quotaBytes: number;
  /** The size of the store at which the disk becomes low on space. */
  readonly diskBytes: number;
}

export interface ServingClusterOptions {
  readonly time: SimTime;
  readonly prng: Prng;
  readonly size: number;
  readonly limits: Limits;
  readonly autoCompaction: AutoCompaction;
  readonly earlyCompactionKeep: number;
  readonly snapshotCount: number;
  readonly report: (event: string) => void;
  readonly onLog: (message: string) => void;
  readonly onViolation: (error: Error) => void;
}

export interface Server {
  readonly machine: SimMember;
  /** A change takes effect at the next start. */
  limits: Limits;
  /** The ports of all runs of the process, the latest last. */
  readonly ports: ClientPort[];
  /** Belongs to the latest run of the process. */
  space?: SpaceGuard;
}

/** A check at the default `--bcrypt-cost`. */
const HASH_MS = 80;
const DISK_BYTES = 4096 * MIB;

export class ServingCluster {
  readonly servers: Server[] = [];
  readonly network: SimNetwork;
  readonly #options: ServingClusterOptions;
  readonly #record = new CommitRecorder();

  constructor(options: ServingClusterOptions) {
    this.#options = options;
    this.network = new SimNetwork(options.prng, options.time.createClock());
    while (this.servers.length < options.size) this.startServer();
  }

  /** Starts the next member. One beyond the initial size must have been added to the cluster. */
  startServer(): Server {
    const { time, prng, size, limits, report, onLog, onViolation } = this.#options;
    const position = this.servers.length;
    const { name, peerURLs } = initialMember(position);
    const joins = position >= size;
    const getSettings = (): MemberSettings => this.#getSettings(name, server.limits);
    const machine = new SimMember({
      name,
      time,
      prng,
      network: this.network,
      record: this.#record,
      get settings(): MemberSettings {
        return getSettings();
      },
      bootstrap: {
        name,
        initialCluster: Array.from({ length: Math.max(size, position + 1) }, (_, other) =>
          initialMember(other),
        ),
        advertisePeerURLs: peerURLs,
        initialClusterState: joins ? "existing" : "new",
        initialClusterToken: CLUSTER_TOKEN,
        fetchMembership: async () => {
          const member = joins ? this.servers[0]!.machine.member : undefined;
          return member && { ...member.identity, members: member.core.members };
        },
      },
      deps: (clock, { env }) => {
        const port = new ClientPort(env, clock, server.limits);
        server.ports.push(port);
        const matches = (password: string, hash: string): Promise<boolean> =>
          clock.sleep(HASH_MS).then(() => password === hash);
        return { memory: port.memory, passwordHashing: { hash: async (text) => text, matches } };
      },
      start: async (settings, deps) => {
        const port = server.ports.at(-1)!;
        const member = await Member.start(settings, deps, {
          ...createFeatures(settings, deps),
          observer: observeSpace(server),
        });
        member.ready.then(
          () => {
            machine.serveDiagnosis();
            port.serve(member, onViolation);
          },
          () => undefined,
        );
        return member;
      },
      // The journal of the simulated engine never shrinks, so it must hold no values.
      blobFiles: { fileBytes: MIB, holdsAllBlocks: true },
      measureDisk: () => measureDisk(server),
      diskLatencyMs: 2,
      applyMs: 0,
      clockReadMs: 0,
      skipsWalSync: false,
      report,
      onLog,
      onViolation,
    });
    const server: Server = { machine, limits, ports: [] };
    this.servers.push(server);
    machine.start();
    return server;
  }

  #getSettings(name: string, { quotaBytes }: Limits): MemberSettings {
    const { autoCompaction, earlyCompactionKeep, snapshotCount } = this.#options;
    const budgets = fixedBudgets(NOMINAL_MEMORY_BYTES);
    return {
      flags: { ...SIM_FLAGS, "early-compaction-keep": earlyCompactionKeep },
      name,
      clientURLs: [`http://${name}:2379`],
      tickMs: TICK_MS,
      electionTicks: 10,
      preVote: true,
      strictReconfigCheck: true,
      snapshotCount,
      catchupEntries: snapshotCount / 2,
      logBytesMax: budgets.raftLog,
      cacheBytesMax: budgets.cache,
      eventBytesMax: budgets.reads,
      quotaBytes,
      txnOpsMax: SIM_FLAGS["max-txn-ops"],
      requestBytesMax: SIM_FLAGS["max-request-bytes"],
      watchProgressIntervalMs: SIM_FLAGS["watch-progress-notify-interval"],
      autoCompaction,
      walDirectory: "/data/member/wal",
      walSegmentBytes: MIB,
    };
  }
}

/** A member shows its space guard only to its features. */
function observeSpace(server: Server): Feature<RunningFeature> {
  return {
    attach: ({ space }) => {
      server.space = space;
      return {};
    },
  };
}

/** Only the store takes space, with its garbage, as if the WAL and the history had a disk of their own. */
function measureDisk({ space, limits }: Server): DiskSpace {
  const lowBytes = lowDiskBytes({ totalBytes: DISK_BYTES, freeBytes: 0 });
  const freeBytes = lowBytes + limits.diskBytes - (space?.sizeBytes ?? 0);
  return { totalBytes: DISK_BYTES, freeBytes: Math.max(0, freeBytes) };
}
