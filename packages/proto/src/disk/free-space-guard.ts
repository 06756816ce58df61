/** Stops a large write before it takes the disk space that a member on the same file system needs. */
import { parseSize } from "../units.ts";
import { adviseOnHistory, type DiskSpace, lowDiskBytes, measureDisk } from "./disk-space.ts";

const MIB = 1024 * 1024;
const VARIABLE = "KVORUM_MIN_FREE_BYTES";
/** Other processes write too, so the disk is measured again after this many bytes. */
const CHECK_BYTES = MIB;
/** A member's WAL can grow by this much before a checkpoint releases segments. So can etcd's, with six segments. */
const GROWTH_BYTES_MAX = 384 * MIB;
/** Even the smallest file leaves this much above a member's low-disk threshold. */
const MARGIN_BYTES = 2 * MIB;
/** A file is too small to matter if the space that it leaves above that margin is this many times its size. */
const SIZE_FACTOR = 16;
const SEARCH_INTERVAL_MS = 10_000;

/** The sizes of the file include the data that is already written. */
export interface Shortage {
  /** The file takes at least this much. */
  readonly bytesMin: number;
  /** Returns the space to free for a file of this size, which is not positive if the file fits. */
  readonly getMissingBytes: (fileBytes: number) => number;
}

export interface FreeSpaceOptions {
  /** Names the destination in errors. Defaults to the path. */
  readonly name?: string | undefined;
  /** The error's advice, such as "save to another disk". */
  readonly remedy?: string | ((shortage: Shortage) => Promise<string>) | undefined;
  /** Temporary files may use the room for a member's growth, and the space of a stopped member. */
  readonly isTemporary?: boolean | undefined;
  /** True to protect a member in this process too. */
  readonly includesSelf?: boolean | undefined;
  /** True if the data is written unannounced. All the space that the disk loses then counts as its size. */
  readonly isUnannounced?: boolean | undefined;
  /** Deletes expendable files. It is called at most once, and only if the data would not fit otherwise. */
  readonly reclaim?: ((shortage: Shortage) => Promise<void>) | undefined;
}

/** The parts of the host that tests replace. */
export interface DiskHost {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly measure: (path: string) => Promise<DiskSpace>;
  /** Resolves to a description, such as "the member with PID 7". */
  readonly findMember: (path: string, options: FreeSpaceOptions) => Promise<string | undefined>;
  readonly measureHistory?: (path: string) => Promise<number>;
}

export class DiskSpaceError extends Error {
  override readonly name = "DiskSpaceError";
}

async function findMember(path: string, options: FreeSpaceOptions): Promise<string | undefined> {
  const { findMemberDirectory, findMemberProcess } = await import("./local-member.ts");
  const pid = await findMemberProcess(path, options.includesSelf === true);
  if (pid !== undefined) return `the member with PID ${pid}`;
  const directory = options.isTemporary === true ? undefined : await findMemberDirectory(path);
  return directory && `the member in ${directory}`;
}

async function measureHistory(path: string): Promise<number> {
  return (await import("./local-member.ts")).measureHistory(path);
}

/**
 * Returns the space that a file must leave to a member. It rises with the file's size, up to twice the threshold, at
 * which a member that has run low accepts writes again, plus the room for its growth.
 */
function memberNeed(space: DiskSpace, fileBytes: number, isTemporary: boolean): number {
  const growth = isTemporary ? 0 : Math.min(GROWTH_BYTES_MAX, space.totalBytes / 8);
  const threshold = lowDiskBytes(space);
  return threshold + Math.min(threshold + growth, MARGIN_BYTES + SIZE_FACTOR * fileBytes);
}

const formatMib = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`;

export class FreeSpaceGuard {
  readonly #path: string;
  readonly #options: FreeSpaceOptions;
  readonly #host: DiskHost;
  #writtenBytes = 0;
  #uncheckedBytes = 0;
  /** The part of the announced size that has yet to be written. */
  #expectedBytes = 0;
  #hasReserved = false;
  #hasReclaimed = false;
  #firstFreeBytes: number | undefined;
  #member: string | undefined;
  #searchedAtMs = -Infinity;

  /** `path` is an existing file or directory on the file system that receives the data. */
  constructor(path: string, options: FreeSpaceOptions = {}, host?: DiskHost) {
    this.#path = path;
    this.#options = options;
    this.#host = host ?? { env: process.env, measure: measureDisk, findMember, measureHistory };
  }

  /** Rejects with `DiskSpaceError` unless `bytes` more would fit. Pass 0 if the size is unknown. */
  reserve(bytes: number): Promise<void> {
    this.#expectedBytes = bytes;
    this.#hasReserved = true;
    return this.#check(bytes, bytes > 0);
  }

  /** Call this before each write. Without `reserve`, it never rejects a small file, such as a certificate. */
  async add(bytes: number): Promise<void> {
    const expected = this.#expectedBytes;
    this.#expectedBytes = Math.max(0, expected - bytes);
    this.#uncheckedBytes += bytes;
    // The need rises with the size, so a file of unknown size is also checked whenever it has doubled.
    const hasDoubled =
      this.#hasReserved && bytes > expected && this.#uncheckedBytes >= this.#writtenBytes / 2;
    if (this.#uncheckedBytes >= CHECK_BYTES || hasDoubled) {
      await this.#check(Math.max(bytes, expected), expected >= bytes);
      this.#uncheckedBytes = 0;
    }
    this.#writtenBytes += bytes;
  }

  async #check(bytes: number, isExact: boolean): Promise<void> {
    const { name = this.#path, remedy = "use another disk", reclaim } = this.#options;
    const configured = this.#readVariable();
    // Some network and FUSE file systems report no size.
    const space = await this.#host.measure(this.#path).catch(() => undefined);
    if (space === undefined || space.totalBytes === 0) return;
    const left = space.freeBytes - bytes;
    this.#firstFreeBytes ??= space.freeBytes;
    const lostBytes = this.#options.isUnannounced === true ? this.#firstFreeBytes - left : 0;
    const bytesMin = Math.max(this.#writtenBytes + bytes, lostBytes);
    const { isTemporary = false } = this.#options;
    const getNeed = (fileBytes: number): number =>
      configured ?? memberNeed(space, fileBytes, isTemporary);
    // The search for a member is slow, so it runs only on a disk that is nearly full.
    const isLimited =
      configured !== undefined || (left < getNeed(bytesMin) && (await this.#hasMember()));
    const need = isLimited ? getNeed(bytesMin) : 0;
    const getMissingBytes = (fileBytes: number): number =>
      fileBytes + (isLimited ? getNeed(fileBytes) : 0) - (bytesMin + left);
    const shortage = { bytesMin, getMissingBytes };
    if (reclaim && !this.#hasReclaimed && left < Math.max(need, CHECK_BYTES)) {
      this.#hasReclaimed = true;
      await reclaim(shortage);
      return this.#check(bytes, isExact);
    }
    // Without a need, the write decides: the file system may compress, or have blocks reserved for root.
    if (need === 0 || left >= need) return;
    const missing = `${isExact ? "" : "at least "}${formatMib(need - left)}`;
    const reason =
      configured === undefined ? `${this.#member} shares the disk and needs` : `${VARIABLE} keeps`;
    const advice = typeof remedy === "string" ? remedy : await remedy(shortage);
    const historyBytes = (await this.#host.measureHistory?.(this.#path)) ?? 0;
    throw new DiskSpaceError(
      `not enough space for ${name}: ${missing} missing, because ${reason} ${formatMib(need)} free; ` +
        `free that much, or else ${advice} (${VARIABLE}=0 skips this check)` +
        adviseOnHistory(historyBytes, need - left),
    );
  }

  async #hasMember(): Promise<boolean> {
    if (performance.now() - this.#searchedAtMs >= SEARCH_INTERVAL_MS) {
      this.#member = await this.#host.findMember(this.#path, this.#options);
      this.#searchedAtMs = performance.now();
    }
    return this.#member !== undefined;
  }

  #readVariable(): number | undefined {
    const text = this.#host.env[VARIABLE] ?? "";
    const bytes = parseSize(text);
    if (bytes !== undefined || text === "") return bytes;
    throw new DiskSpaceError(
      `${VARIABLE} is ${JSON.stringify(text)}; give a size such as 2GiB, or 0`,
    );
  }
}
