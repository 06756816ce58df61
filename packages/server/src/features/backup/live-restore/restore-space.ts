/**
 * Keeps a live restore from filling any member's disk. Every member holds the file three times: in its WAL, as staged
 * chunks in its store, and as the second store.
 *
 * The member that receives `begin` asks all others for their budget. From then on each member checks its own disks, and
 * asks the others whether they are low, because a lagging member cannot abort by itself.
 */
import {
  AlarmType,
  EtcdError,
  GrpcCode,
  quorumSize,
  type RestoreSpace as UncheckedMembers,
} from "@kvorum/proto";
import { lowDiskBytes, lowDiskClearBytes } from "../../../base/env/disk-space-monitor.ts";
import type { DiskSpace, FileSystem } from "../../../base/env/file-system.ts";
import { withTimeout } from "../../../base/env/with-timeout.ts";
import { formatId } from "../../../store/membership/member.ts";
import type { StateMachine } from "../../../store/state/state-machine.ts";
import type { DiskBudget, Transport } from "../../../member/interfaces.ts";
import { adviseOnHistory } from "@kvorum/proto/disk";
import { electionTimeoutMs, type MemberSettings } from "../../../member/member-options.ts";
import { LOG_BYTES_MAX } from "../../../member/snapshots/checkpointer.ts";

type WalSettings = Pick<MemberSettings, "walDirectory" | "walSegmentBytes" | "logBytesMax">;

export interface RestoreSpaceOptions {
  readonly memberId: bigint;
  readonly state: Pick<StateMachine, "alarms" | "clock" | "cluster" | "history" | "restores">;
  readonly transport: Pick<Transport, "activeSince" | "peer">;
  readonly fs: Pick<FileSystem, "space">;
  readonly dataDirectory: string;
  readonly settings: MemberSettings;
  /** True while one of this member's disks is nearly full. */
  readonly isLow: () => boolean;
}

/** The message names the member and the bytes that it needs. */
export class SpaceShortageError extends EtcdError {
  constructor(message: string) {
    super(GrpcCode.FailedPrecondition, message);
  }
}

interface Writes {
  readonly logBytes: number;
  readonly dataBytes: number;
}

/** `unmeasured`: the member says only that its disk is not nearly full. */
type Evidence = "measured" | "unmeasured" | "unreachable";

const MIB = 1024 * 1024;
/** The engine keeps the inputs of a compaction until its outputs are complete. */
const ENGINE_OVERHEAD = 1.25;
/**
 * The time for a peer's response, in election timeouts. It covers a new TLS connection, and is well below a client's
 * timeout, so that a frozen member does not block the restore.
 */
const ANSWER_TIMEOUTS = 2;
const ANSWER_TIMEOUT_MS_MIN = 1_000;
const PEER_POLL_MS = 500;

export function walSegmentBytes(settings: WalSettings): number {
  return settings.walSegmentBytes ?? 64 * MIB;
}

export class RestoreSpace {
  readonly #options: RestoreSpaceOptions;
  /** The restore that `findProblem` last checked, and whether the NOSPACE alarm has been active for all of it. */
  #watched = { restore: "", hadAlarm: false };
  #nextPollMs = 0;

  constructor(options: RestoreSpaceOptions) {
    this.#options = options;
  }

  /** Returns what this member needs before a restore begins. The margins above `#remaining` prevent a late abort. */
  budget(totalBytes: number): Promise<DiskBudget[]> {
    const preallocated = Math.min(2 * totalBytes, walSegmentBytes(this.#options.settings));
    const logBytes = this.#logBytes(totalBytes) + preallocated;
    const dataBytes = 2 * totalBytes * ENGINE_OVERHEAD;
    // The threshold of a low disk, and the reserve file, which may not have been written yet.
    const floor = (space: DiskSpace): number =>
      lowDiskClearBytes(space) - (this.#options.isLow() ? 0 : lowDiskBytes(space));
    return this.#measure({ logBytes, dataBytes }, floor);
  }

  /**
   * Rejects unless every member that answers has the space, and those members are a quorum. Returns the members that
   * were not fully checked.
   */
  async checkMembers(totalBytes: number): Promise<UncheckedMembers> {
    const { cluster } = this.#options.state;
    const ids = cluster.members().map(({ id }) => id);
    const answers = await Promise.allSettled(ids.map((id) => this.#checkMember(id, totalBytes)));
    const evidence = answers.map((answer) => {
      if (answer.status === "rejected") throw answer.reason;
      return answer.value;
    });
    const having = (kind: Evidence): bigint[] => ids.filter((_id, i) => evidence[i] === kind);
    const unreachableMemberIds = having("unreachable");
    const voters = cluster.voters();
    const silent = voters.filter(({ id }) => unreachableMemberIds.includes(id));
    if (voters.length - silent.length < quorumSize(voters.length)) {
      const names = silent.map(({ id }) => this.#name(id)).join(", ");
      const reason = `too few members reported their free disk space; check the health of ${names}`;
      throw new EtcdError(GrpcCode.Unavailable, reason);
    }
    return { unmeasuredMemberIds: having("unmeasured"), unreachableMemberIds };
  }

  /** Returns why the restore in progress must be aborted, if it must. Never rejects. */
  async findProblem(): Promise<string | undefined> {
    const { memberId, isLow } = this.#options;
    const alarm = this.#findNewAlarm();
    const short = (await this.#measure(this.#remaining, lowDiskBytes)).find(isShort);
    if (short !== undefined) return this.#formatShortage(memberId, short);
    const low = isLow() ? memberId : await this.#findLowPeer();
    return low === undefined
      ? alarm
      : this.#formatLow(low, this.#options.state.restores.record.totalBytes);
  }

  /** Rejects with `SpaceShortageError` if writing this much of the second store would leave the disk nearly full. */
  async requireFree(bytes: number): Promise<void> {
    const { memberId, state } = this.#options;
    const writes = { logBytes: 0, dataBytes: bytes * ENGINE_OVERHEAD };
    const short = (await this.#measure(writes, lowDiskBytes)).find(isShort);
    if (short === undefined) return;
    // The next attempt has to build the whole store.
    const neededBytes = short.neededBytes + state.restores.record.totalBytes;
    throw new SpaceShortageError(this.#formatShortage(memberId, { ...short, neededBytes }));
  }

  /** The bytes that the restore in progress has yet to write. `requireFree` checks the second store while it is built. */
  get #remaining(): Writes {
    const { totalBytes, chunksEnd, chunkBytes, isPreparing } = this.#options.state.restores.record;
    if (isPreparing) return { logBytes: 0, dataBytes: 0 };
    const staged = Math.min(totalBytes, chunksEnd * chunkBytes);
    const logBytes = Math.max(0, this.#logBytes(totalBytes) - staged);
    return { logBytes, dataBytes: 2 * totalBytes - staged };
  }

  /** The WAL is released in whole segments once the log exceeds its limit. */
  #logBytes(totalBytes: number): number {
    const { settings } = this.#options;
    const { logBytesMax = LOG_BYTES_MAX } = settings;
    return Math.min(totalBytes, 2 * (logBytesMax + walSegmentBytes(settings)));
  }

  /** Omits a disk that cannot be measured. `floor` is the space that must stay free. */
  async #measure(
    { logBytes, dataBytes }: Writes,
    floor: (space: DiskSpace) => number,
  ): Promise<DiskBudget[]> {
    const { fs, dataDirectory, settings, state } = this.#options;
    const data = await fs.space?.(dataDirectory).catch(() => undefined);
    const log = await fs.space?.(settings.walDirectory).catch(() => undefined);
    const budget = (space: DiskSpace | undefined, bytes: number): DiskBudget[] =>
      space ? [{ neededBytes: Math.ceil(bytes + floor(space)), freeBytes: space.freeBytes }] : [];
    const historyBytes = state.history?.bytes ?? 0;
    const withHistory = (bytes: number): DiskBudget[] =>
      budget(data, bytes).map((disk) => (historyBytes > 0 ? { ...disk, historyBytes } : disk));
    // Mistaking two disks of one size for the same disk errs on the safe side.
    if (data?.totalBytes === log?.totalBytes) return withHistory(logBytes + dataBytes);
    return [...withHistory(dataBytes), ...budget(log, logBytes)];
  }

  async #checkMember(id: bigint, totalBytes: number): Promise<Evidence> {
    const { memberId, transport, isLow } = this.#options;
    const peer = transport.activeSince(id) === undefined ? undefined : transport.peer(id);
    const [disks, hasSpace] =
      id === memberId
        ? [await this.budget(totalBytes), !isLow()]
        : await Promise.all([
            this.#answer(peer?.restoreSpace(totalBytes)),
            this.#answer(peer?.hasFreeSpace()),
          ]);
    const short = disks?.find(isShort);
    if (short !== undefined) throw new SpaceShortageError(this.#formatShortage(id, short));
    if (hasSpace === false) throw new SpaceShortageError(this.#formatLow(id, totalBytes));
    if (disks !== undefined && disks.length > 0) return "measured";
    return hasSpace === undefined ? "unreachable" : "unmeasured";
  }

  /** An alarm that precedes the restore does not stop it, because a smaller snapshot can end an exceeded quota. */
  #findNewAlarm(): string | undefined {
    const { alarms, restores } = this.#options.state;
    const restore = `${restores.record.id} ${restores.record.generation}`;
    const [alarm] = alarms.list(AlarmType.NOSPACE);
    if (alarm === undefined || restore !== this.#watched.restore) {
      this.#watched = { restore, hadAlarm: alarm !== undefined };
    }
    if (alarm === undefined || this.#watched.hadAlarm) return undefined;
    return `member ${this.#name(alarm.memberID)} raised the NOSPACE alarm; free up its disk space or raise the quota`;
  }

  async #findLowPeer(): Promise<bigint | undefined> {
    const { memberId, state, transport } = this.#options;
    const nowMs = state.clock.monotonicMs();
    if (nowMs < this.#nextPollMs) return undefined;
    this.#nextPollMs = nowMs + PEER_POLL_MS;
    const ids = state.cluster
      .members()
      .map(({ id }) => id)
      .filter((id) => id !== memberId && transport.activeSince(id) !== undefined);
    const answers = ids.map((id) => this.#answer(transport.peer(id)?.hasFreeSpace()));
    return ids[(await Promise.all(answers)).indexOf(false)];
  }

  /** Resolves to undefined if the request fails or takes too long. */
  #answer<T>(request: Promise<T> | undefined): Promise<T | undefined> {
    if (request === undefined) return Promise.resolve(undefined);
    const { state, settings } = this.#options;
    const timeoutMs = Math.max(
      ANSWER_TIMEOUT_MS_MIN,
      ANSWER_TIMEOUTS * electionTimeoutMs(settings),
    );
    return withTimeout(state.clock, timeoutMs, request, () => undefined).catch(() => undefined);
  }

  #name(id: bigint): string {
    return this.#options.state.cluster.member(id)?.name || formatId(id);
  }

  #formatShortage(id: bigint, { neededBytes, freeBytes, historyBytes = 0 }: DiskBudget): string {
    const advice = adviseOnHistory(historyBytes, neededBytes - freeBytes);
    return (
      `member ${this.#name(id)} needs ${formatBytes(neededBytes)} of free disk space for the restore, ` +
      `and has ${formatBytes(freeBytes)}; free up space on it${advice}`
    );
  }

  #formatLow(id: bigint, totalBytes: number): string {
    const neededBytes = Math.ceil(this.#logBytes(totalBytes) + 2 * totalBytes * ENGINE_OVERHEAD);
    return (
      `the disk of member ${this.#name(id)} is nearly full, and the restore needs ${formatBytes(neededBytes)} ` +
      "besides the reserve; free up space on it"
    );
  }
}

function isShort({ neededBytes, freeBytes }: DiskBudget): boolean {
  return freeBytes < neededBytes;
}

function formatBytes(bytes: number): string {
  return `${bytes} bytes (${(bytes / MIB).toFixed(1)} MiB)`;
}
