/**
 * Decides from two snapshot files whether the later one continues the history of the earlier one. etcd derives its IDs
 * from its flags, so they stay the same when a cluster is emptied or restored.
 */
import { KeyValue } from "@kvorum/proto";
import type { FileSystem } from "../../../base/env/file-system.ts";
import type { RandomAccessSource } from "../../../base/env/random-access-source.ts";
import { decodeLease } from "../../lease/lease-record.ts";
import { toBuffer } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { parseRevisionKey } from "../buckets/key-bucket.ts";
import { BUCKET_NAME } from "../buckets/names.ts";
import { SnapshotDigestError } from "../digest.ts";
import { readVerified, walkSnapshot } from "./read-snapshot.ts";
import { type SnapshotPosition, toPosition } from "./snapshot-position.ts";

/**
 * `unproven` means that no record agrees and none contradicts. `expendable` adds that the earlier file holds no lasting
 * data of its own. `corrupt` also refers to the earlier file.
 */
export type Ancestry = "ancestor" | "diverged" | "unproven" | "expendable" | "corrupt";

export interface AncestryOptions {
  /** True if etcd wrote both files. It needs a log entry for each revision. */
  readonly isEtcd: boolean;
  /** True if one member wrote both files. Each member of etcd 3.4 salts the passwords by itself. */
  readonly isSameMember: boolean;
  /** The time between the two files. */
  readonly elapsedMs: number;
  /** Bounds the memory use. A file with more keys is sampled. */
  readonly keysMax?: number;
}

interface Version {
  readonly modRevision: number;
  readonly createRevision: number;
  /** Zero for a tombstone. */
  readonly version: number;
  readonly checksum: number;
}

interface KeyHistory {
  /** The key's last version in the earlier file. */
  earlier?: Version;
  /** In the later file, the last version up to the earlier file's revision, and the first one after it. */
  before?: Version;
  after?: Version;
}

interface Contents extends SnapshotPosition {
  readonly authRevision: number;
  readonly users: ReadonlyMap<string, Buffer>;
  readonly roles: ReadonlyMap<string, Buffer>;
  /** The longest TTL in seconds. It is infinite if any version of a key has no lease, even outside the sample. */
  readonly ttlMax: number;
}

interface Baseline {
  readonly contents: Contents;
  readonly sample: KeySample;
}

type Evidence = "agrees" | "contradicts" | "none";

const KEYS_MAX = 100_000;
const OLDEST_SHARE = 0.1;
const BCRYPT_HASH = /\$2[aby]\$\d\d\$/;

/** Selects keys by their hash, and so the same ones in both files. The oldest keys, which tend to last, always stay. */
class KeySample {
  readonly histories: Map<string, KeyHistory> = new Map();
  readonly #oldest = new Set<string>();
  readonly #keysMax: number;
  #hashLimit = 2 ** 32;

  constructor(keysMax: number) {
    this.#keysMax = keysMax;
  }

  /** Returns undefined for a key outside the sample. */
  find(key: Uint8Array): KeyHistory | undefined {
    const name = toBuffer(key).toString("latin1");
    const known = this.histories.get(name);
    if (known !== undefined || crc32c(key) >= this.#hashLimit) return known;
    if (this.#oldest.size < this.#keysMax * OLDEST_SHARE) this.#oldest.add(name);
    this.histories.set(name, {});
    if (this.histories.size > this.#keysMax) this.#halve();
    return this.histories.get(name);
  }

  #halve(): void {
    this.#hashLimit /= 2;
    for (const name of this.histories.keys()) {
      const stays = this.#oldest.has(name) || crc32c(Buffer.from(name, "latin1")) < this.#hashLimit;
      if (!stays) this.histories.delete(name);
    }
  }
}

async function readContents(
  source: RandomAccessSource,
  sample: KeySample,
  visit: (history: KeyHistory, version: Version) => void,
): Promise<Contents> {
  const [meta, users] = [new Map<string, Buffer>(), new Map<string, Buffer>()];
  const roles = new Map<string, Buffer>();
  let [modRevision, ttlMax] = [0, 0];
  await walkSnapshot(source, (bucket, entry) => {
    if (bucket === BUCKET_NAME.key) {
      modRevision = parseRevisionKey(entry.key)?.main ?? modRevision;
      const { key, value, createRevision, version, lease } = KeyValue.decode(entry.value);
      if (key.length > 0 && version > 0 && lease === 0n) ttlMax = Infinity;
      // The record that marks a raised revision has no key.
      const history = key.length > 0 ? sample.find(key) : undefined;
      if (history === undefined) return;
      visit(history, {
        modRevision,
        createRevision,
        version,
        checksum: crc32c(value),
      });
    } else if (bucket === BUCKET_NAME.meta || bucket === BUCKET_NAME.auth) {
      meta.set(toBuffer(entry.key).toString(), Buffer.from(entry.value));
    } else if (bucket === BUCKET_NAME.authUsers) {
      users.set(toBuffer(entry.key).toString("latin1"), Buffer.from(entry.value));
    } else if (bucket === BUCKET_NAME.authRoles) {
      roles.set(toBuffer(entry.key).toString("latin1"), Buffer.from(entry.value));
    } else if (bucket === BUCKET_NAME.lease) {
      ttlMax = Math.max(ttlMax, decodeLease(entry.value, 0).ttlSeconds);
    }
  });
  const stored = meta.get("authRevision");
  const authRevision = Math.max(1, stored?.length === 8 ? Number(stored.readBigUInt64BE()) : 0);
  return { ...toPosition(meta, modRevision), authRevision, users, roles, ttlMax };
}

function hasRegressed(earlier: Contents, later: Contents, { isEtcd }: AncestryOptions): boolean {
  const revisions = later.revision - earlier.revision;
  if (revisions < 0 || later.compactRevision < earlier.compactRevision) return true;
  if (later.authRevision < earlier.authRevision) return true;
  if (!isEtcd) return false;
  // A restore keeps the revision but restarts the log. Early releases of 3.5 can store an index one entry too soon.
  if (revisions > 0 && later.index - earlier.index < revisions - 1) return true;
  // The members of an idle etcd 3.4 store different indexes.
  if (earlier.term === undefined || later.term === undefined) return false;
  return later.index < earlier.index || later.term < earlier.term;
}

const ifLive = (record: Version | undefined): Version | undefined =>
  record?.version === 0 ? undefined : record;

function isSameVersion(a: Version | undefined, b: Version | undefined): boolean {
  const fields = ["modRevision", "createRevision", "version", "checksum"] as const;
  return fields.every((field) => a?.[field] === b?.[field]);
}

/** `revision` is the earlier file's, and `compactRevision` the later one's. */
function compareKey(
  { earlier, before, after }: KeyHistory,
  revision: number,
  compactRevision: number,
): Evidence {
  const [live, next] = [ifLive(earlier), ifLive(after)];
  // A running compaction may have removed only some of the versions that `after` supersedes.
  const isRetained = before !== undefined && (after?.modRevision ?? Infinity) > compactRevision;
  if (isRetained || compactRevision <= revision) {
    if (!isSameVersion(live, ifLive(before))) return "contradicts";
    // Without a later compaction, every key is compared exactly, so a tombstone is evidence too.
    const sharesTombstone =
      compactRevision <= revision && earlier !== undefined && isSameVersion(earlier, before);
    return live !== undefined || sharesTombstone ? "agrees" : "none";
  }
  // The key may have been deleted since, and its tombstone compacted.
  if (next === undefined || next.createRevision > revision) return "none";
  if (live?.createRevision !== next.createRevision) return "contradicts";
  const puts = next.version - live.version;
  return puts > 0 && puts <= next.modRevision - revision ? "agrees" : "contradicts";
}

/** A password hash has a random salt, so it differs if the same script has created the user again. */
function compareUsers(
  earlier: Contents,
  later: Contents,
  { isSameMember }: AncestryOptions,
): Evidence[] {
  return [...earlier.users].map(([name, record]) => {
    if (!BCRYPT_HASH.test(record.toString("latin1"))) return "none";
    if (later.users.get(name)?.equals(record) === true) return "agrees";
    return isSameMember && earlier.authRevision === later.authRevision ? "contradicts" : "none";
  });
}

/** A key whose lease would have expired by the time of the later file is of use only to an owner that still renews it. */
function isExpendable(earlier: Contents, later: Contents, { elapsedMs }: AncestryOptions): boolean {
  const keepsAll = (kind: "users" | "roles"): boolean =>
    [...earlier[kind]].every(([name, record]) => later[kind].get(name)?.equals(record) === true);
  return earlier.ttlMax * 1000 <= Math.max(0, elapsedMs) && keepsAll("users") && keepsAll("roles");
}

export async function readBaseline(
  source: RandomAccessSource,
  { keysMax = KEYS_MAX }: AncestryOptions,
): Promise<Baseline> {
  const sample = new KeySample(keysMax);
  const contents = await readContents(
    source,
    sample,
    (history, version) => (history.earlier = version),
  );
  return { contents, sample };
}

/** Consumes the baseline. */
export async function compareWithBaseline(
  { contents: earlier, sample }: Baseline,
  source: RandomAccessSource,
  options: AncestryOptions,
): Promise<Ancestry> {
  const later = await readContents(source, sample, (history, version) => {
    if (version.modRevision <= earlier.revision) history.before = version;
    else history.after ??= version;
  });
  const histories = [...sample.histories.values()];
  const evidence = new Set([
    ...histories.map((history) => compareKey(history, earlier.revision, later.compactRevision)),
    ...compareUsers(earlier, later, options),
  ]);
  if (evidence.has("contradicts") || hasRegressed(earlier, later, options)) return "diverged";
  if (evidence.has("agrees")) return "ancestor";
  return isExpendable(earlier, later, options) ? "expendable" : "unproven";
}

export async function compareAncestry(
  fs: FileSystem,
  earlier: string,
  later: string,
  options: AncestryOptions,
): Promise<Ancestry> {
  let baseline: Baseline;
  try {
    baseline = await readVerified(fs, earlier, (source) => readBaseline(source, options));
  } catch (error) {
    const isCorrupt =
      error instanceof CorruptionError || (error as Error).cause instanceof SnapshotDigestError;
    if (isCorrupt) return "corrupt";
    throw error;
  }
  return readVerified(fs, later, (source) => compareWithBaseline(baseline, source, options));
}
