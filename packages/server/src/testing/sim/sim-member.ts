/**
 * One simulated machine: a disk that survives crashes, and the member that runs on it. Each run of the
 * member's process is one incarnation.
 */
import type { PasswordHasher } from "../../store/auth/passwords.ts";
import { DiskSpaceMonitor } from "../../base/env/disk-space-monitor.ts";
import type { Env, Log, LogFields, LogLevel } from "../../base/env/env.ts";
import type { DiskSpace } from "../../base/env/file-system.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import type { SelfChecking } from "../../base/lib/invariants.ts";
import { createDiagnosisHandler } from "../../daemon/diagnosis.ts";
import { getMemberDetails } from "../../daemon/member-details.ts";
import { type BootstrapOptions, StartError } from "../../member/bootstrap/bootstrap.ts";
import { MemberApi } from "../../member/member-api.ts";
import type { MemberSettings, MemberStore } from "../../member/member-options.ts";
import type { BackupTarget } from "../../config/backup-target.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import { RestartForSnapshotError } from "../../member/snapshots/snapshot-transfer.ts";
import type { Store } from "../../store/mvcc/store.ts";
import type { Engines } from "../../store/storage/engine.ts";
import type { BlobState } from "../../store/storage/blobs/blob-state.ts";
import { type BlobOptions, withBlobFiles } from "../../store/storage/blobs/blob-engine.ts";
import { MemoryEngines } from "../../store/storage/testing/memory-engine.ts";
import { openStoreDir } from "../../store/storage/store-dir.ts";
import { type ClusterAge, writeOldDisk } from "./cluster-age.ts";
import type { CommitRecorder } from "./commit-record.ts";
import type { SimClock, SimTime } from "./sim-clock.ts";
import { NoWalSyncFileSystem, SimDisk } from "./sim-disk.ts";
import { withReadDelay } from "./sim-engines.ts";
import type { SimNetwork } from "./sim-network.ts";
import { type KvorumMember, type KvorumDeps, startMember } from "../../features/features.ts";
import { createOpenJoinConfig } from "../../features/join/testing/open-join-config.ts";

export interface SimMemberOptions {
  readonly name: string;
  readonly time: SimTime;
  readonly network: SimNetwork;
  readonly record: Pick<CommitRecorder, "recordApplied" | "recordLeader">;
  readonly prng: Prng;
  readonly settings: MemberSettings;
  readonly bootstrap: BootstrapOptions;
  /** Called at each start, with the clock of the new process. */
  readonly backup?: ((clock: SimClock) => BackupTarget | undefined) | undefined;
  /** The maximum latency of a disk write. */
  readonly diskLatencyMs: number;
  /** The maximum latency of an asynchronous read from the storage engine. Default 0. */
  readonly readLatencyMs?: number;
  /** See `SimTime.createClock`. */
  readonly clockReadMs: number;
  /** The maximum time that applying an entry takes. */
  readonly applyMs: number;
  /** Injects the fault of `NoWalSyncFileSystem`. */
  readonly skipsWalSync: boolean;
  /** Injects a bug: discarding a staged store does nothing. */
  readonly keepsStagedStores?: boolean;
  /** The disk of an earlier member on the same machine. By default the member gets an empty one. */
  readonly files?: MemoryFileSystem;
  /** Replaces the defaults, which suit small values. */
  readonly blobFiles?: Pick<BlobOptions, "fileBytes" | "holdsAllBlocks">;
  /** By default the disk is empty unless `fillDisk` has filled it. */
  readonly measureDisk?: () => DiskSpace;
  /** Sets the counters that a process starts with. Those on the disk need `writeOldDisk`. */
  readonly age?: ClusterAge | undefined;
  /** Called at each start, to replace some of the dependencies of the new process. */
  readonly deps?: (clock: SimClock, defaults: KvorumDeps) => Partial<KvorumDeps>;
  /** Gives `api` all permissions, for a cluster with authentication. */
  readonly isTrusted?: boolean;
  /** Replaces `startMember`, as `--auto-join` wraps it. */
  readonly start?: typeof startMember;
  /** Called when the member retires by itself: it was removed, or refuses to start with this error. */
  readonly onRetired?: (refusal: StartError | undefined) => void;
  readonly report: (event: string) => void;
  /** Receives every log message above the debug level. */
  readonly onLog?: (message: string) => void;
  /** Called for a violation, which ends the run. */
  readonly onViolation: (error: Error) => void;
}

interface Incarnation {
  readonly clock: SimClock;
  readonly disk: SimDisk;
  member: KvorumMember | undefined;
  readonly blobStates: Set<BlobState>;
  store?: MemberStore;
  isStopping: boolean;
  isReady?: boolean;
}

/** The time within which a member must stop after a shutdown request or a disk failure. */
const STOP_TIMEOUT_MS = 15_000;
const REPAIR_DELAY_MS = 1_000;

/** Passwords are not hashed, because hashing runs on another thread, whose timing the seed cannot control. */
const PLAIN_PASSWORDS: PasswordHasher = {
  hash: async (password) => password,
  matches: async (password, hash) => password === hash,
};

/** The client API, and the features' services, which tests call without their RPC handlers. */
export type SimApi = MemberInterface &
  Pick<KvorumMember, "features"> & { readonly store: Pick<Store, "compactRevision"> };

export class SimMember {
  readonly name: string;
  wasDiskFull = false;
  /** Added to the time that applying each entry takes. */
  extraApplyMs = 0;
  readonly #options: SimMemberOptions;
  readonly #disk: MemoryFileSystem;
  #incarnation: Incarnation | undefined;
  #isRetired = false;

  constructor(options: SimMemberOptions) {
    this.#options = options;
    this.name = options.name;
    const { prng, diskLatencyMs, time } = options;
    this.#disk =
      options.files ??
      new MemoryFileSystem({
        clock: time.createClock(),
        latencyMs: () => prng.nextFloat() * diskLatencyMs,
      });
  }

  /** The member's client API, or undefined while it is not running. */
  get api(): SimApi | undefined {
    const member = this.#incarnation?.member;
    if (member === undefined) return undefined;
    const api =
      this.#options.isTrusted === true ? MemberApi.internal(member) : MemberApi.forClients(member);
    return Object.assign(api, { features: member.features, store: member.core.state.store });
  }

  get member(): KvorumMember | undefined {
    return this.#incarnation?.member;
  }

  /** Empty unless the member is running. */
  get selfChecking(): SelfChecking[] {
    const { member, blobStates = [], isStopping } = this.#incarnation ?? {};
    return member === undefined || isStopping ? [] : [...member.selfChecking, ...blobStates];
  }

  get store(): MemberStore | undefined {
    return this.#incarnation?.store;
  }

  /** The machine's disk, without faults. */
  get files(): MemoryFileSystem {
    return this.#disk;
  }

  get isRunning(): boolean {
    return this.#incarnation !== undefined;
  }

  /** True once the member has published itself. A daemon serves no RPC before that. */
  get isReady(): boolean {
    return this.#incarnation?.isReady === true;
  }

  /** True during a graceful shutdown. */
  get isStopping(): boolean {
    return this.#incarnation?.isStopping === true;
  }

  /** True if the member will never restart, for example because it was removed from the cluster. */
  get isRetired(): boolean {
    return this.#isRetired;
  }

  /** Resolves when the process can run. Waits while it is paused, and never resolves if it dies. */
  async whenIdle(): Promise<void> {
    await this.#incarnation?.clock.whenIdle();
  }

  /** Call before the first start of an initial member. */
  writeOldDisk(age: ClusterAge): Promise<void> {
    const { time, bootstrap, settings } = this.#options;
    const env = { clock: time.createClock(), fs: this.#disk, log: silentLog };
    const engines = this.#withBlobFiles(new MemoryEngines(env.fs), env);
    const { walDirectory } = settings;
    return writeOldDisk({ env, engines, dataDir: "/data", walDirectory, bootstrap }, age);
  }

  start(): void {
    if (this.#isRetired) return;
    const { time, report, onViolation, skipsWalSync, clockReadMs } = this.#options;
    const clock = time.createClock(clockReadMs);
    const inner = skipsWalSync ? new NoWalSyncFileSystem(this.#disk) : this.#disk;
    const disk = new SimDisk(inner, clock, this.#options.measureDisk);
    const incarnation: Incarnation = {
      clock,
      disk,
      member: undefined,
      blobStates: new Set(),
      isStopping: false,
    };
    this.#incarnation = incarnation;
    report(`${this.name} starts`);
    const defaults = this.#createDeps(incarnation);
    const deps = { ...defaults, ...this.#options.deps?.(clock, defaults) };
    const start = this.#options.start ?? startMember;
    start(this.#options.settings, deps).then(
      (member) => {
        incarnation.member = member;
        const { age } = this.#options;
        if (age !== undefined) member.core.state.scheduler.completed[0] = age.completedWrites;
        member.ready.then(
          () => (incarnation.isReady = true),
          () => undefined,
        );
      },
      (error: unknown) => {
        if (this.#incarnation !== incarnation) return;
        report(`${this.name} fails to start: ${String(error)}`);
        if (disk.hasFailed) return this.#restartAfter(incarnation, REPAIR_DELAY_MS);
        const reportsCorruption = String(error).includes("found data inconsistency");
        if (error instanceof StartError && !reportsCorruption) {
          return this.#giveUp(incarnation, error);
        }
        onViolation(error instanceof Error ? error : new Error(String(error)));
      },
    );
  }

  /** Makes the running member report its state to its peers, without which they never send their clients to it. */
  serveDiagnosis(): void {
    const { member, clock } = this.#incarnation!;
    const tls = { clients: undefined, peers: undefined, pki: undefined };
    createDiagnosisHandler(member!, () => getMemberDetails(member!, tls, []), clock);
  }

  /** Simulates a power failure. Some unsynced data is lost, and nothing that the process was awaiting completes. */
  crash(): void {
    const incarnation = this.#incarnation;
    if (incarnation === undefined) return;
    const { network, prng, report } = this.#options;
    report(`${this.name} crashes`);
    this.#incarnation = undefined;
    incarnation.clock.kill();
    if (incarnation.member !== undefined) network.detach(incarnation.member.identity.memberId);
    this.#disk.crash("random", prng);
  }

  /** Like `crash`, but the peers notice at once, as they do after SIGKILL. */
  kill(): void {
    const id = this.member?.identity.memberId;
    this.crash();
    if (id !== undefined) this.#options.network.resetConnections(id);
  }

  /** Crashes the member permanently. */
  retire(): void {
    this.crash();
    this.#isRetired = true;
  }

  pause(durationMs: number): void {
    this.#options.report(`${this.name} pauses for ${durationMs.toFixed(0)} ms`);
    this.#incarnation?.clock.pause(durationMs);
  }

  /** Acts like SIGTERM: the member must shut down gracefully within `STOP_TIMEOUT_MS`, and is then restarted. */
  shutDown(transferLeadership: boolean, restartMs: number): void {
    const incarnation = this.#incarnation;
    const member = incarnation?.member;
    if (incarnation === undefined || member === undefined || incarnation.isStopping) return;
    this.#options.report(`${this.name} is told to stop`);
    incarnation.isStopping = true;
    this.#expectExit(incarnation, "does not stop");
    const stopped = (transferLeadership ? member.transferLeadership() : Promise.resolve()).then(
      () => member.stop(),
    );
    stopped.then(
      () => this.#restartAfter(incarnation, restartMs),
      (error: unknown) => {
        if (incarnation.disk.hasFailed) this.#restartAfter(incarnation, REPAIR_DELAY_MS);
        else if (this.#incarnation === incarnation) this.#options.onViolation(error as Error);
      },
    );
  }

  stallDisk(durationMs: number): void {
    this.#options.report(`${this.name}'s disk stalls for ${durationMs.toFixed(0)} ms`);
    this.#incarnation?.disk.stall(durationMs);
  }

  /** The maximum latency of a disk write, unless the disk is stalled. */
  get diskLatencyMs(): number {
    return this.#options.diskLatencyMs;
  }

  /** Makes the disk full for this duration. The member must survive that. */
  fillDisk(durationMs: number): void {
    const disk = this.#incarnation?.disk;
    if (disk === undefined) return;
    this.#options.report(`${this.name}: the disk is full for ${durationMs.toFixed(0)} ms`);
    disk.isFull = this.wasDiskFull = true;
    this.#options.time.createClock().setTimer(durationMs, () => {
      disk.isFull = false;
    });
  }

  /** Makes the next write fail. A member must exit after a failed WAL write. */
  breakDisk(): void {
    const incarnation = this.#incarnation;
    if (incarnation === undefined) return;
    incarnation.disk.failNextMutation("EIO", ({ kind, path }) => {
      this.#options.report(`${this.name}: ${kind} ${path} fails`);
      if (path.endsWith(".wal") && kind !== "unlink") {
        this.#expectExit(incarnation, "keeps running after a failed write");
      }
    });
  }

  /**
   * Cancels a pending disk failure. If the disk has already failed, crashes the member, which may not have noticed yet.
   */
  repairDisk(): void {
    const disk = this.#incarnation?.disk;
    disk?.repair();
    if (disk !== undefined) disk.isFull = false;
    if (disk?.hasFailed === true) this.crash();
  }

  #expectExit(incarnation: Incarnation, failureMessage: string): void {
    const { time, onViolation } = this.#options;
    time.createClock().setTimer(STOP_TIMEOUT_MS, () => {
      if (this.#incarnation === incarnation) {
        onViolation(new Error(`${this.name} ${failureMessage}`));
      }
    });
  }

  #onExit(incarnation: Incarnation): void {
    if (this.#incarnation !== incarnation) return;
    this.#options.report(`${this.name} has stopped`);
    this.#incarnation = undefined;
    incarnation.clock.kill();
    if (incarnation.member !== undefined) {
      this.#options.network.detach(incarnation.member.identity.memberId);
      this.#options.network.resetConnections(incarnation.member.identity.memberId);
    }
    this.#disk.kill();
  }

  /** Terminates the process and restarts it after a delay. */
  #restartAfter(incarnation: Incarnation, delayMs: number): void {
    if (this.#incarnation !== incarnation) return;
    this.#onExit(incarnation);
    this.#options.time.createClock().setTimer(delayMs, () => {
      if (!this.isRunning && !this.isRetired) this.start();
    });
  }

  #withBlobFiles(inner: Engines, base: Pick<BlobOptions, "clock" | "fs" | "openStates">): Engines {
    // Every second member keeps all of its blocks in blob files, as members on RocksDB do.
    const holdsAllBlocks = /[02468]$/.test(this.name);
    // The limits are low, so that the simulation's small values fill blob files.
    const defaults = { fileBytes: 2048, batchBytesMin: 256, holdsAllBlocks };
    return withBlobFiles(inner, { ...base, ...defaults, ...this.#options.blobFiles });
  }

  #createDeps(incarnation: Incarnation): KvorumDeps {
    const { network, record, prng, bootstrap, onViolation, time, applyMs } = this.#options;
    const fs = incarnation.disk;
    const random = new Prng(prng.nextUint64());
    const env: Env = {
      clock: incarnation.clock,
      random,
      fs,
      log: new SimLog(this.#options),
    };
    const { readLatencyMs = 0 } = this.#options;
    const inner = withReadDelay(new MemoryEngines(fs), async () => {
      if (readLatencyMs > 0) await incarnation.clock.sleep(prng.nextFloat() * readLatencyMs);
    });
    const engines = this.#withBlobFiles(inner, { ...env, openStates: incarnation.blobStates });
    const diskMonitor = new DiskSpaceMonitor({ env, directory: "/data" });
    let id = 0n;
    const guard = (action: () => void): void => {
      try {
        action();
      } catch (error) {
        onViolation(error as Error);
      }
    };
    return {
      env,
      bootstrap,
      joinConfig: createOpenJoinConfig(random),
      passwordHashing: PLAIN_PASSWORDS,
      openStore: async () => {
        incarnation.store = await diskMonitor.retryWhileFull(() =>
          openStoreDir({ env, dataDir: "/data", engines, diskSpace: diskMonitor }),
        );
        if (this.#options.keepsStagedStores === true) keepStagedStores(incarnation.store);
        return incarnation.store;
      },
      backup: this.#options.backup?.(incarnation.clock),
      disks: { data: diskMonitor, log: diskMonitor },
      connect: (identity, host) => {
        id = identity.memberId;
        const transport = network.createTransport(id, incarnation.clock);
        const { leaderPriority = 0 } = this.#options.settings;
        network.attach(id, { host, clock: incarnation.clock, transport, leaderPriority });
        return transport;
      },
      observer: {
        applied: (entry) => {
          guard(() => record.recordApplied(id, entry, time.nowMs));
          if (applyMs > 0) incarnation.clock.work(prng.nextFloat() * applyMs);
          if (this.extraApplyMs > 0) incarnation.clock.work(this.extraApplyMs);
        },
        becameLeader: (term) => guard(() => record.recordLeader(id, term)),
      },
      onStopped: (failure) => this.#onStopped(incarnation, failure),
    };
  }

  /**
   * Abandons a member that cannot start because the membership has changed since it was added. An operator
   * would start over.
   */
  #giveUp(incarnation: Incarnation, refusal: StartError): void {
    this.#incarnation = undefined;
    this.#isRetired = true;
    incarnation.clock.kill();
    this.#options.onRetired?.(refusal);
  }

  #onStopped(incarnation: Incarnation, failure: Error | undefined): void {
    if (this.#incarnation !== incarnation) return;
    const { report, onViolation, network } = this.#options;
    report(`${this.name} stops: ${failure?.message ?? "removed"}`);
    if (failure instanceof RestartForSnapshotError) return this.#restartAfter(incarnation, 0);
    if (failure !== undefined && incarnation.disk.hasFailed) {
      return this.#restartAfter(incarnation, REPAIR_DELAY_MS);
    }
    this.#incarnation = undefined;
    incarnation.clock.kill();
    if (incarnation.member !== undefined) network.detach(incarnation.member.identity.memberId);
    if (failure !== undefined) return onViolation(failure);
    this.#isRetired = true;
    this.#options.onRetired?.(undefined);
  }
}

function keepStagedStores(store: MemberStore): void {
  const stage = store.stageStore.bind(store);
  store.stageStore = async () => ({ ...(await stage()), discard: () => Promise.resolve() });
}

/** Warnings, errors and a few notable messages become events of the run. */
class SimLog implements Log {
  readonly #options: SimMemberOptions;

  constructor(options: SimMemberOptions) {
    this.#options = options;
  }

  debug(): void {}

  info(msg: string): void {
    if (/snapshot|became leader|from its image|archiving/.test(msg)) this.#emit("info", msg);
    else this.#options.onLog?.(msg);
  }

  warn(msg: string, fields?: LogFields): void {
    this.#emit("warn", msg, fields);
  }

  error(msg: string, fields?: LogFields): void {
    this.#emit("error", msg, fields);
    // Simulated disks never corrupt synced data, so the store must have lost the record.
    const { name, onViolation } = this.#options;
    if (msg.includes("record is corrupt")) onViolation(new Error(`${name}: ${msg}`));
  }

  fatal(msg: string, fields?: LogFields): void {
    this.#emit("fatal", msg, fields);
  }

  enabled(level: LogLevel): boolean {
    return level !== "debug";
  }

  #emit(level: LogLevel, msg: string, fields?: LogFields): void {
    const error = fields?.["error"];
    const reason = error instanceof Error ? ` (${error.message})` : "";
    const { name, report, onLog } = this.#options;
    report(`${name} ${level}: ${msg}${reason}`);
    onLog?.(msg);
  }
}
