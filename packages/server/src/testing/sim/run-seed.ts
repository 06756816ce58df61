/**
 * One run of a whole cluster from one seed. A few members run the real Raft, WAL, storage, MVCC, lease and
 * watch code on a simulated clock, network and disk. Clients send requests while faults are injected. Then
 * the faults stop and the checks run. The same seed produces the same run.
 */
import { type BackupStatus, RangeRequest } from "@kvorum/proto";
import { Prng } from "../../base/lib/testing/prng.ts";
import type { BootstrapOptions } from "../../member/bootstrap/bootstrap.ts";
import type { MemberSettings } from "../../member/member-options.ts";
import { BusyLeases } from "./busy-leases.ts";
import { type ClusterAge, drawClusterAge } from "./cluster-age.ts";
import {
  CLUSTER_TOKEN,
  initialMember,
  randomSettings,
  SLICED_KEYS_MIN,
  TICK_MS,
} from "./cluster-config.ts";
import { checkBetweenSteps, checkIdle } from "./check-invariants.ts";
import { CommitRecorder, Violation } from "./commit-record.ts";
import { ContinuousBackup } from "./continuous-backup.ts";
import { EventLog } from "./event-log.ts";
import { failMinority } from "./fail-minority.ts";
import { CHECK_MS, FinalChecks, POLL_MS, SETTLE_MS } from "./final-checks.ts";
import { History } from "./history.ts";
import { FAULT_INTERVAL_MS_MAX, Nemesis } from "./nemesis.ts";
import { Reconfiguration } from "./reconfiguration.ts";
import { type JoinCluster, Replacement } from "./replacement.ts";
import { ReplicaOperator } from "./replica-operator.ts";
import { RestoreOperator } from "./restore-operator.ts";
import { type SimClock, SimTime } from "./sim-clock.ts";
import { describeLinkProfile, type LinkProfile, randomLinkProfile } from "./sim-link.ts";
import { SimMember } from "./sim-member.ts";
import { SimNetwork } from "./sim-network.ts";
import { StalledLeader } from "./stalled-leader.ts";
import { SteadyLoad } from "./steady-load.ts";
import { Workload } from "./workload.ts";
import { WriteIdLoad } from "./write-ids/write-id-load.ts";

/**
 * Bugs that the checks must detect: writes are acknowledged before they are durable, the archive drops some log
 * objects, and a discarded store stays on disk.
 */
export const PLANTED_BUGS = ["skips-wal-sync", "loses-log-objects", "keeps-staged-stores"] as const;
export type PlantedBug = (typeof PLANTED_BUGS)[number];

export interface SeedOptions {
  readonly seed: number;
  readonly print?: (line: string) => void;
  readonly plant?: PlantedBug | undefined;
  /** Enables continuous backup and live restores, which otherwise only some seeds have. */
  readonly forcesBackup?: boolean;
  /** Gives each link a profile, and checks progress under load. Otherwise only some seeds do. */
  readonly forcesLinks?: boolean;
  /** Starts the counters just below their limits, as only some seeds do otherwise. */
  readonly forcesAge?: boolean;
}

export interface SeedResult {
  readonly seed: number;
  /** Identical runs have the same digest. */
  readonly digest: string;
  readonly members: number;
  readonly committed: number;
  readonly acknowledged: number;
  readonly reads: number;
  readonly txns: number;
  readonly events: number;
  /** The number of times that each case of writes with IDs occurred. */
  readonly counts: ReadonlyMap<string, number>;
  /** The violated guarantee, or undefined for a clean run. */
  readonly violation: Error | undefined;
}

const FAULT_PHASE_MS = 20_000;
const READ_MS = 2_000;
const CLIENTS = 4;
const BACKUP_SHARE = 0.3;
const BUSY_SHARE = 0.3;
const REPLICA_SHARE = 0.4;
const RESTORE_SHARE = 0.25;
const LINKS_SHARE = 0.15;
const WRITE_ID_SHARE = 0.5;
/** The seeds 1, 4, 7 and so on start as old clusters. */
const OLD_EVERY = 3;
/** Enough for the members that join during a run. Further links reuse them. */
const LINK_PROFILES = 6;
/** In a run with link profiles, the links are the bottleneck. */
const FAST_DISK_MS = 8;
/** A snapshot of a run then has several chunks. */
const RESTORE_REQUEST_BYTES = 32 * 1024;

export async function runSeed(options: SeedOptions): Promise<SeedResult> {
  return new Simulation(options).run();
}

class Simulation {
  readonly #options: SeedOptions;
  readonly #prng: Prng;
  readonly #time = new SimTime();
  readonly #clock: SimClock = this.#time.createClock();
  readonly #network: SimNetwork;
  readonly #age: ClusterAge | undefined;
  readonly #record: CommitRecorder;
  readonly #history = new History();
  readonly #log: EventLog;
  readonly #members: SimMember[] = [];
  /** Members that stay partitioned after all other faults have stopped. */
  #partitioned = new Set<SimMember>();
  readonly #backup: ContinuousBackup | undefined;
  readonly #restores: RestoreOperator | undefined;
  readonly #writeIds: WriteIdLoad | undefined;
  readonly #checks: FinalChecks;
  readonly #hasReplicas: boolean;
  readonly #profiles: readonly LinkProfile[] | undefined;
  #replacement: Replacement | undefined;
  #violation: Error | undefined;

  constructor(options: SeedOptions) {
    this.#options = options;
    this.#prng = new Prng(options.seed);
    const { seed, forcesAge, forcesLinks } = options;
    const isOld = forcesAge === true || (seed % OLD_EVERY === 1 && forcesLinks !== true);
    this.#age = isOld ? drawClusterAge(new Prng(seed + 2 ** 27)) : undefined;
    this.#record = new CommitRecorder(this.#age?.index);
    this.#network = new SimNetwork(this.#prng, this.#clock);
    this.#log = new EventLog(options.print);
    this.#checks = new FinalChecks({
      time: this.#time,
      clock: this.#clock,
      prng: this.#prng,
      record: this.#record,
      history: this.#history,
      members: this.#members,
      age: this.#age,
      healthyMembers: () => this.#healthyMembers(),
    });
    // A separate generator keeps these choices from changing the runs that have neither feature.
    const prng = new Prng(-options.seed);
    const report = (event: string): void => this.#report(event);
    if (prng.chance(BACKUP_SHARE) || options.forcesBackup === true) {
      this.#backup = new ContinuousBackup({ time: this.#time, prng, report });
      if (options.plant === "loses-log-objects") {
        this.#backup.archive.isLost = (name) => name.endsWith(".log") && prng.chance(0.1);
      }
    }
    if (prng.chance(RESTORE_SHARE) || options.forcesBackup === true) {
      const parts = { clock: this.#clock, history: this.#history, prng, report };
      const forcesAbort = options.plant === "keeps-staged-stores";
      this.#restores = new RestoreOperator({
        ...parts,
        forcesAbort,
        members: () => this.#liveMembers(),
      });
    }
    this.#hasReplicas = new Prng(options.seed + 2 ** 30).chance(REPLICA_SHARE);
    const linkPrng = new Prng(options.seed + 2 ** 29);
    if (linkPrng.chance(LINKS_SHARE) || options.forcesLinks === true) {
      const profiles = Array.from({ length: LINK_PROFILES }, () => randomLinkProfile(linkPrng));
      let links = 0;
      this.#profiles = profiles;
      this.#network.drawProfile = (a, b) => {
        const profile = profiles[links++ % LINK_PROFILES]!;
        report(`link ${a.toString(16)}-${b.toString(16)}: ${describeLinkProfile(profile)}`);
        return profile;
      };
    }
    this.#writeIds = this.#drawWriteIds();
  }

  #drawWriteIds(): WriteIdLoad | undefined {
    const prng = new Prng(this.#options.seed + 2 ** 28);
    // The planted bugs that need slow links name their seeds, which further load would change.
    if (!prng.chance(WRITE_ID_SHARE) || this.#options.forcesLinks === true) return undefined;
    const parts = {
      clock: this.#clock,
      record: this.#record,
      members: () => this.#liveMembers(),
      report: (event: string) => this.#report(event),
      onViolation: (error: Error) => this.#recordViolation(error),
    };
    return new WriteIdLoad({ ...parts, prng, users: [""] });
  }

  /** Follows etcd's advice: the heartbeat interval is about the longest round trip, and the election timeout ten of them. */
  #tune(settings: MemberSettings): MemberSettings {
    const roundTrips = this.#profiles?.map(({ roundTripMs }) => Math.ceil(roundTripMs)) ?? [];
    return { ...settings, tickMs: Math.max(settings.tickMs, ...roundTrips) };
  }

  async run(): Promise<SeedResult> {
    const size = [1, 3, 3, 3, 5][this.#prng.nextInt(5)] ?? 3;
    const chunked = this.#restores && { requestBytesMax: RESTORE_REQUEST_BYTES };
    const settings = this.#tune({ ...randomSettings(this.#prng), ...chunked });
    const initialCluster = Array.from({ length: size }, (_, i) => initialMember(i));
    for (let i = 0; i < size; i++) {
      this.#addMember(settings, { initialCluster, name: initialMember(i).name, state: "new" });
    }
    if (this.#age !== undefined) await this.#makeOld(this.#age);
    for (const member of this.#members) member.start();
    checkBetweenSteps(
      this.#time,
      () => this.#members,
      (error) => this.#recordViolation(error),
    );
    await this.#runWithFaults(settings, size);
    await this.#waitForConvergence();
    await this.#checkDeduplication();
    if (this.#profiles === undefined) {
      await (this.#prng.chance(BUSY_SHARE) ? this.#keepBusy() : this.#stallLeader());
      await this.#waitForConvergence();
    }
    await this.#check(await this.#waitForArchive());
    if (this.#profiles !== undefined) await this.#checkProgress(settings);
    await this.#checkIdle();
    const { writes, reads, txns, watches } = this.#history;
    return {
      seed: this.#options.seed,
      digest: this.#log.digest(),
      members: size,
      committed: this.#record.entries.length,
      acknowledged: writes.length,
      reads: reads.length,
      txns: txns.length,
      events: watches.reduce((sum, watch) => sum + watch.events.length, 0),
      counts: this.#writeIds?.ledger.counts ?? new Map(),
      violation: this.#violation,
    };
  }

  async #makeOld(age: ClusterAge): Promise<void> {
    await this.#runUntilSettled(Promise.all(this.#members.map((one) => one.writeOldDisk(age))));
    await this.#time.run(age.uptimeMs);
    this.#report(`an old cluster: ${JSON.stringify(age)}`);
  }

  async #runWithFaults(settings: MemberSettings, size: number): Promise<void> {
    const clock = this.#clock;
    const prng = this.#prng;
    const members = (): readonly SimMember[] => this.#liveMembers();
    const watchesPrevKv = this.#options.forcesLinks !== true;
    const workload = new Workload({ members, clock, prng, history: this.#history, watchesPrevKv });
    const report = (event: string): void => this.#report(event);
    const join: JoinCluster = (name, peerURL, cluster) => {
      const initialCluster = [...cluster, { name, peerURLs: [peerURL] }];
      const joined = this.#addMember(settings, { initialCluster, name, state: "existing" });
      joined.start();
      return joined;
    };
    const reconfiguration = new Reconfiguration({ members, prng, report, join });
    const changesMembership = size >= 3 && prng.chance(0.5);
    const replacesMember = changesMembership && prng.chance(0.5);
    if (replacesMember) this.#replacement = new Replacement({ members, clock, prng, report, join });
    // Faults come at the same pace relative to the election timeout, or the cluster would never have a leader.
    const slowdown = settings.tickMs / TICK_MS;
    const nemesis = new Nemesis({
      intervalMsMax: slowdown * FAULT_INTERVAL_MS_MAX,
      members,
      network: this.#network,
      clock,
      prng,
      report,
      changeMembership:
        changesMembership && !replacesMember ? () => reconfiguration.change() : undefined,
    });
    const replaced = this.#replacement?.run() ?? Promise.resolve();
    const isNoisy = prng.chance(settings.longDeleteKeysMin === SLICED_KEYS_MIN ? 0.9 : 0.2);
    const all = [
      workload.run(CLIENTS - (this.#writeIds ? 1 : 0), isNoisy),
      nemesis.run(),
      replaced,
    ];
    if (this.#writeIds !== undefined) all.push(this.#writeIds.run(1));
    const replicas = new ReplicaOperator({ members, clock, prng, report, join });
    if (this.#hasReplicas) all.push(replicas.run());
    if (this.#backup !== undefined) all.push(this.#backup.injectFaults());
    if (this.#restores !== undefined) all.push(this.#restores.run(() => nemesis.strikeSoon()));
    const done = Promise.all(all).catch((error: unknown) => this.#recordViolation(error as Error));
    await this.#time.run(
      this.#time.nowMs + Math.min(slowdown, 2) * FAULT_PHASE_MS,
      () => this.#violation !== undefined,
    );
    nemesis.stop();
    workload.stop();
    replicas.stop();
    this.#writeIds?.stop();
    this.#backup?.stop();
    this.#restores?.stop();
    this.#report("peace");
    const keepsMembers = changesMembership || this.#profiles !== undefined;
    if (!keepsMembers && prng.chance(0.5)) {
      const parts = { members: () => this.#members, network: this.#network, prng, report };
      this.#partitioned = failMinority(this.#members.slice(0, size), parts);
    }
    void done;
  }

  /**
   * Waits for convergence after the faults stop: all members must reach the same state, and the leader must
   * serve reads.
   */
  async #waitForConvergence(): Promise<void> {
    if (this.#violation !== undefined) return;
    let served = false;
    const serve = async (): Promise<void> => {
      while (!served && this.#violation === undefined) {
        const leader = this.#healthyMembers().find(({ member }) => member?.isLeader === true)?.api;
        const read = leader?.range(RangeRequest.create({ key: Buffer.from("k0") }));
        const outcome = await Promise.race([read, this.#clock.sleep(READ_MS)]).catch(
          () => undefined,
        );
        served = outcome !== undefined;
        await this.#clock.sleep(50);
      }
    };
    void serve();
    const settled = await this.#time.run(
      this.#time.nowMs + SETTLE_MS,
      () =>
        this.#violation !== undefined ||
        (served && this.#areOperatorsDone() && this.#isConverged()),
    );
    if (!settled) this.#recordViolation(new Violation(`no convergence: ${this.#describe()}`));
  }

  async #checkDeduplication(): Promise<void> {
    if (this.#writeIds === undefined || this.#violation !== undefined) return;
    const recovered = this.#writeIds.checkRecovery(() => this.#healthyMembers());
    await this.#runUntilSettled(recovered).catch((error: Error) => this.#recordViolation(error));
    await this.#waitForConvergence();
  }

  #areOperatorsDone(): boolean {
    return this.#replacement?.isDone !== false && this.#restores?.isDone !== false;
  }

  /** Heals the archive, and resolves to the status once all writes so far are restorable. */
  async #waitForArchive(): Promise<BackupStatus | undefined> {
    const backup = this.#backup;
    if (backup === undefined || this.#violation !== undefined) return undefined;
    backup.heal();
    const members = this.#healthyMembers();
    const revision = Math.max(...members.map(({ api }) => api?.currentRevision ?? 0));
    const isCaughtUp = ({ lagMs, progress }: BackupStatus): boolean =>
      lagMs === 0 && progress?.error === "" && progress.restorableRevision >= revision;
    const endMs = this.#time.nowMs + CHECK_MS;
    let status = backup.status(members);
    for (; status !== undefined && !isCaughtUp(status); status = backup.status(members)) {
      if (this.#time.nowMs > endMs) {
        this.#recordViolation(new Violation(`the backup lags: ${JSON.stringify(status)}`));
        break;
      }
      await this.#time.run(this.#time.nowMs + POLL_MS);
    }
    await this.#waitForConvergence();
    return status;
  }

  async #stallLeader(): Promise<void> {
    if (this.#violation !== undefined) return;
    const scenario = new StalledLeader({
      stall: this.#prng.chance(0.5) ? "disk" : "process",
      members: this.#healthyMembers(),
      clock: this.#clock,
      history: this.#history,
      report: (event) => this.#report(event),
    });
    if (!scenario.canRun) return;
    try {
      await this.#runUntilSettled(scenario.run());
    } catch (error) {
      this.#recordViolation(error as Error);
    }
  }

  async #keepBusy(): Promise<void> {
    if (this.#violation !== undefined) return;
    const members = this.#healthyMembers();
    const voters = members.filter(({ member }) => member?.isLearner === false);
    const scenario = new BusyLeases({
      cause: this.#prng.chance(0.5) ? "stalls" : "backlog",
      members,
      endpoint: voters[this.#prng.nextInt(voters.length)]!,
      clock: this.#clock,
      history: this.#history,
      report: (event) => this.#report(event),
    });
    await this.#runUntilSettled(scenario.run()).catch((error: Error) =>
      this.#recordViolation(error),
    );
  }

  /** Runs after the other checks, whose reference model would take long to replay this load. */
  async #checkProgress(settings: MemberSettings): Promise<void> {
    if (this.#violation !== undefined) return;
    const scenario = new SteadyLoad({
      members: this.#healthyMembers(),
      settings,
      clock: this.#clock,
      prng: this.#prng,
      history: this.#history,
      report: (event) => this.#report(event),
    });
    try {
      await this.#time.settle(scenario.run(), SteadyLoad.DURATION_MS_MAX);
      // Otherwise the leader may have compacted the revision that a distant member has reached.
      if (settings.autoCompaction.mode === "off") await this.#checks.checkHashes();
    } catch (error) {
      this.#recordViolation(error as Error);
    }
  }

  async #checkIdle(): Promise<void> {
    if (this.#violation !== undefined) return;
    await checkIdle(this.#time, this.#healthyMembers()).catch((error: Error) =>
      this.#recordViolation(error),
    );
  }

  #isConverged(): boolean {
    const last = this.#record.lastIndex;
    return this.#healthyMembers().every((member) => {
      const { api, isStopping } = member;
      return (
        api !== undefined &&
        !isStopping &&
        api.status().raftAppliedIndex === last &&
        api.leaderId !== 0n
      );
    });
  }

  #liveMembers(): SimMember[] {
    return this.#members.filter((member) => !member.isRetired);
  }

  #healthyMembers(): SimMember[] {
    return this.#members.filter((member) => !member.isRetired && !this.#partitioned.has(member));
  }

  #describe(): string {
    return this.#members
      .map(({ name, api, isRetired }) => {
        const status = api?.status();
        const state = isRetired
          ? "gone"
          : `applied ${status?.raftAppliedIndex} of ${this.#record.lastIndex}`;
        return `${name} ${state}, leader ${api?.leaderId.toString(16)}`;
      })
      .join("; ");
  }

  async #check(status: BackupStatus | undefined): Promise<void> {
    if (this.#violation !== undefined) return;
    try {
      await this.#checks.run(status, {
        backup: this.#backup,
        hasRestores: this.#restores !== undefined,
        writeIds: this.#writeIds?.ledger,
      });
    } catch (error) {
      this.#recordViolation(error as Error);
    }
  }

  /** Advances simulated time until the promise settles. */
  #runUntilSettled<T>(promise: Promise<T>): Promise<T> {
    return this.#time.settle(promise, CHECK_MS);
  }

  #addMember(
    settings: MemberSettings,
    bootstrap: Pick<BootstrapOptions, "initialCluster" | "name"> & { state: "new" | "existing" },
  ): SimMember {
    const { initialCluster, name, state } = bootstrap;
    const leaderPriority = this.#prng.nextInt(3);
    const isDiskSlow = (): boolean => this.#prng.chance(0.2) && this.#profiles === undefined;
    const self = initialCluster.find((member) => member.name === name);
    // The checks of progress on slow links assume that no member restarts.
    const hasLittleMemory = this.#options.seed % 4 === 0 && this.#profiles === undefined;
    const member = new SimMember({
      name,
      time: this.#time,
      network: this.#network,
      record: this.#record,
      prng: this.#prng,
      settings: {
        ...settings,
        ...this.#writeIds?.configure(name),
        ...(this.#age && { cacheBytesMax: this.#age.cacheBytesMax }),
        name,
        leaderPriority,
        clientURLs: [`http://${name}:2379`],
      },
      bootstrap: {
        name,
        initialCluster,
        advertisePeerURLs: self?.peerURLs ?? [],
        initialClusterState: state,
        initialClusterToken: CLUSTER_TOKEN,
        fetchMembership: (url) => this.#fetchMembership(url),
      },
      diskLatencyMs: this.#prng.nextFloat() * (isDiskSlow() ? 250 : FAST_DISK_MS),
      onLog: (message) => this.#writeIds?.onLog(name, message),
      applyMs: this.#prng.chance(0.25) ? this.#prng.nextFloat() * 8 : 0,
      clockReadMs: this.#prng.chance(0.3) ? this.#prng.nextFloat() : 0,
      skipsWalSync: this.#options.plant === "skips-wal-sync",
      keepsStagedStores: this.#options.plant === "keeps-staged-stores",
      age: this.#age,
      backup: this.#backup?.configure(name),
      deps: () => ({ fitsSecondStore: () => !hasLittleMemory }),
      report: (event) => this.#report(event),
      onViolation: (error) => this.#recordViolation(error),
    });
    this.#members.push(member);
    return member;
  }

  #fetchMembership(peerURL: string): ReturnType<BootstrapOptions["fetchMembership"]> {
    for (const { member } of this.#members) {
      const self = member?.core.members.find(({ id }) => id === member.identity.memberId);
      if (member === undefined || self?.peerURLs.includes(peerURL) !== true) continue;
      const { clusterId } = member.identity;
      return Promise.resolve({ clusterId, members: member.core.members });
    }
    return Promise.resolve(undefined);
  }

  #report(event: string): void {
    this.#log.add(this.#time.nowMs, event);
  }

  #recordViolation(error: Error): void {
    if (this.#violation !== undefined) return;
    this.#violation = error;
    this.#report(`violation: ${error.message}`);
  }
}
