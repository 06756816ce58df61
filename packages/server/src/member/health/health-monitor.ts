/** Collects the faults of a member, for health checks and `kvorumctl status`. */
import { AlarmType, EtcdErrors, type MemberFault, type MemberHealth } from "@kvorum/proto";
import { checkFile } from "../../base/env/file-damage.ts";
import { formatId } from "../../store/membership/member.ts";
import { alarmName } from "../../store/state/alarm-store.ts";
import { POINTER } from "../../store/storage/store-pointer.ts";
import { DIVERGED } from "../divergence/divergence-monitor.ts";
import { electionTimeoutMs, type MemberDeps, type MemberSettings } from "../member-options.ts";
import { ApplyStallDetector } from "./apply-stall-detector.ts";
import { StorageMonitor } from "./storage-monitor.ts";
import { ExtensionPoint } from "../extension-point.ts";
import type { OpenedMember } from "../open-member.ts";
import type { MemberCore } from "../member-core.ts";
import type { LowDiskMonitor } from "../space/low-disk-monitor.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";

export interface HealthMonitorOptions {
  readonly settings: MemberSettings;
  readonly deps: MemberDeps;
  readonly opened: OpenedMember;
  readonly core: MemberCore;
  readonly disk: LowDiskMonitor;
  readonly memory: MemoryGuard;
}

/** The components that detect faults as part of their own work. */
export interface FaultSources {
  readonly divergence: { readonly isHalted: boolean };
  readonly leaderLoss: { readonly isLost: boolean };
  readonly leaderTransfer: { readonly isDiskStalled: boolean };
}

/** A feature that can halt the member. */
export interface HaltSource {
  /** Why the feature has halted the member, if it has. */
  haltFault(): MemberFault | undefined;
}

/** A busy disk can take a second for one sync, however short the election timeout is. */
const DISK_STALL_MS_MIN = 2_000;
const APPLY_STALL_MS_MIN = 5_000;

const APPLY_STALLED: MemberFault = {
  kind: "applyStalled",
  message: "committed log entries are not being applied",
};

export class HealthMonitor {
  readonly haltSource: ExtensionPoint<HaltSource> = new ExtensionPoint<HaltSource>({
    haltFault: () => undefined,
  });
  readonly #options: HealthMonitorOptions;
  readonly #sources: FaultSources;
  readonly #storage: StorageMonitor;
  readonly #apply: ApplyStallDetector;

  constructor(options: HealthMonitorOptions, sources: FaultSources) {
    this.#options = options;
    this.#sources = sources;
    const { settings, deps, opened } = options;
    const { dataDirectory } = opened.store;
    const timeoutMs = electionTimeoutMs(settings);
    this.#storage = new StorageMonitor({
      env: deps.env,
      dataDirectory,
      walDirectory: settings.walDirectory,
      stallMs: Math.max(DISK_STALL_MS_MIN, timeoutMs),
      findDamage: async () => {
        const pointer = await checkFile(deps.env.fs, `${dataDirectory}/member/${POINTER}`, 1);
        const store = await opened.state.backend.findDamage();
        return [...store, ...(await opened.wal.findDamage()), ...(pointer ? [pointer] : [])];
      },
    });
    this.#apply = new ApplyStallDetector(Math.max(APPLY_STALL_MS_MIN, timeoutMs) / settings.tickMs);
  }

  /** The faults that are known without a check, most significant first. */
  get faults(): MemberFault[] {
    const apply = this.#apply.isStalled ? [APPLY_STALLED] : [];
    return [...this.#knownFaults(), ...this.#storage.faults, ...apply];
  }

  /** Why the member cannot currently serve linearizable requests, or undefined if no reason is known. */
  get unavailableReason(): string | undefined {
    return this.#knownFaults()[0]?.message;
  }

  /** See `MemberInterface.failoverReason`. */
  get failoverReason(): string | undefined {
    const { core, opened } = this.#options;
    if (this.#apply.isStalled) return APPLY_STALLED.message;
    return this.unavailableReason ?? core.replication.findDelay(opened.state.applied.index);
  }

  #knownFaults(): MemberFault[] {
    const { divergence, leaderLoss, leaderTransfer } = this.#sources;
    const haltFault = this.haltSource.methods.haltFault() ?? this.#options.memory.fault;
    if (haltFault !== undefined) return [haltFault];
    if (divergence.isHalted) return [{ kind: "diverged", message: DIVERGED.message }];
    const faults: MemberFault[] = [];
    if (leaderLoss.isLost) faults.push({ kind: "noLeader", message: EtcdErrors.noLeader.message });
    const { fault } = this.#options.core.replication;
    if (fault !== undefined) faults.push(fault);
    if (this.#options.disk.isFull) {
      const message = "the disk is full: writes are waiting for free space";
      faults.push({ kind: "diskFull", message });
    } else if (leaderTransfer.isDiskStalled) {
      const message = "disk stall: the write-ahead log is not syncing";
      faults.push({ kind: "diskStalled", message });
    }
    return faults;
  }

  /** Checks the storage, and resolves to all faults. Never rejects. */
  async check(): Promise<MemberFault[]> {
    const isStalled = this.#knownFaults().some(({ kind }) => kind === "diskStalled");
    if (!isStalled) await this.#storage.check();
    return this.faults;
  }

  /** Call `check` first. */
  get details(): MemberHealth {
    const { opened, disk, memory } = this.#options;
    const lowMemory = memory.details;
    const { alarms, store } = opened.state;
    return {
      faults: this.faults,
      alarms: alarms.list(AlarmType.NONE).map(({ memberID, alarm }) => ({
        member: formatId(memberID),
        alarm: alarmName(alarm),
      })),
      corruptRecords: store.corruptRecords.size,
      ...(disk.isLow && { lowDiskBytes: disk.freeBytes ?? 0 }),
      ...(lowMemory && { lowMemory }),
    };
  }

  tick(nowMs: number): void {
    const { core, opened } = this.#options;
    this.#storage.tick(nowMs);
    const hasUnapplied = core.driver.basicStatus().commit > opened.state.applied.index;
    this.#apply.tick(hasUnapplied, this.#progress);
  }

  /**
   * Establishes that a linearizable read would be served, without waiting for a long apply as that read would. A quorum
   * confirms the commit index, and this member has either applied it, or holds those entries and advances meanwhile.
   */
  async checkLinearizable(): Promise<void> {
    const { lookahead } = this.#options.core;
    const before = this.#progress;
    await lookahead.run(
      (index) => lookahead.isApplied(index) || this.#progress !== before || undefined,
    );
  }

  get #progress(): number {
    const { core, opened } = this.#options;
    return opened.state.applied.index + core.applyQueue.progress;
  }

  stop(): void {
    this.#storage.stop();
  }
}
