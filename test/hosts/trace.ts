/**
 * What the clients saw: acknowledged writes, each to a new key, and the digests of complete reads. A restore, a rescue
 * or reverted disks reuse or skip revisions, so each of them starts a new branch.
 */
import { KeyValue } from "@kvorum/proto";
import { describePair, digest, type Pairs } from "../backup/contents.ts";

export const LOG_PREFIX = "/app/log/";
/** A live restore raises the revision by at least twice this. */
export const REVISION_JUMP = 500_000_000;

export const valueOf = (key: string): Buffer => Buffer.from(key.padEnd(200, "."));

function expectedPair(key: string, revision: number): string {
  const revisions = { createRevision: revision, modRevision: revision, version: 1 };
  return describePair(KeyValue.create({ value: valueOf(key), ...revisions }));
}

const digestOf = (pairs: Pairs): string =>
  digest(Buffer.from([...pairs].map(String).sort().join()));

function describeKeys(keys: readonly string[], what: string): string[] {
  return keys.length === 0
    ? []
    : [`${keys.length} ${what}, such as ${keys.slice(0, 3).join(", ")}`];
}

export interface Branch {
  /** The revision of each acknowledged write, including those from before the branch started. */
  readonly writes: Map<string, number>;
  /** The digest of all keys, by revision. */
  readonly reads: Map<number, string>;
}

export class Trace {
  /** The branch of the running cluster. */
  current: Branch = { writes: new Map(), reads: new Map() };
  readonly branches: Branch[] = [this.current];
  /** The number of acknowledged writes on all branches. */
  acknowledged = 0;
  /** Writes with an unknown outcome, which any state may contain. */
  readonly #unacknowledged = new Set<string>();
  #sent = 0;
  #restore: { readonly fromRevision: number; readonly branch: Branch } | undefined;

  /** Returns the key for the next write. */
  send(): string {
    const key = LOG_PREFIX + String(this.#sent++).padStart(7, "0");
    this.#unacknowledged.add(key);
    return key;
  }

  acknowledge(key: string, revision: number): void {
    this.#unacknowledged.delete(key);
    this.branchAt(revision).writes.set(key, revision);
    this.acknowledged++;
  }

  /** Returns the branch on which the running cluster has this revision. */
  branchAt(revision: number): Branch {
    const restore = this.#restore;
    return restore !== undefined && revision >= restore.fromRevision
      ? restore.branch
      : this.current;
  }

  /** Records a read of all keys from the running cluster, and returns how it contradicts the trace. */
  read(revision: number, pairs: Pairs): string[] {
    const branch = this.branchAt(revision);
    const problems = this.compare(branch, revision, pairs);
    if (problems.length === 0) branch.reads.set(revision, digestOf(pairs));
    return problems;
  }

  /** Returns how `pairs` differ from the state of `branch` at `revision`. */
  compare({ writes, reads }: Branch, revision: number, pairs: Pairs): string[] {
    const lost = [...writes]
      .filter(([key, at]) => at <= revision && pairs.get(key) !== expectedPair(key, at))
      .map(([key]) => key);
    const foreign = [...pairs.keys()]
      .filter((key) => key.startsWith(LOG_PREFIX) && !this.#unacknowledged.has(key))
      .filter((key) => (writes.get(key) ?? Infinity) > revision);
    const differs = reads.has(revision) && reads.get(revision) !== digestOf(pairs);
    return [
      ...describeKeys(lost, "acknowledged writes are missing or changed"),
      ...describeKeys(foreign, "writes are from a later revision or another history"),
      ...(differs ? ["the keys differ from an earlier read at this revision"] : []),
    ];
  }

  /** Like `compare`, for a state that may be from any branch. Returns the differences from the current one. */
  compareWithAll(revision: number, pairs: Pairs): string[] {
    const withoutReads = ({ writes }: Branch): Branch => ({ writes, reads: new Map() });
    const candidates = this.branches.filter(
      (branch) => this.compare(withoutReads(branch), revision, pairs).length === 0,
    );
    const withRead = candidates.filter(({ reads }) => reads.has(revision));
    const results = (withRead.length > 0 ? withRead : candidates).map((branch) =>
      this.compare(branch, revision, pairs),
    );
    if (results.some((problems) => problems.length === 0)) return [];
    return results[0] ?? this.compare(this.current, revision, pairs);
  }

  /**
   * Starts a branch that keeps the writes up to `revision`, and the later ones that `pairs` still has. Returns the
   * revisions of the other writes.
   */
  fork(revision: number, pairs: Pairs): number[] {
    const { writes } = this.current;
    this.current = this.#branch((key, at) => at <= revision || pairs.has(key));
    return [...writes].filter(([key]) => !this.current.writes.has(key)).map(([, at]) => at);
  }

  /** Announces a live restore to `revision`, which the clients notice as a jump from `currentRevision`. */
  beginRestore(revision: number, currentRevision: number): void {
    const branch = this.#branch((_, at) => at <= revision);
    this.#restore = { fromRevision: currentRevision + REVISION_JUMP, branch };
  }

  /** Call once no response from before the restore can arrive. */
  endRestore(): void {
    this.current = this.#restore!.branch;
    this.#restore = undefined;
  }

  #branch(keeps: (key: string, revision: number) => boolean): Branch {
    const writes = new Map([...this.current.writes].filter(([key, at]) => keeps(key, at)));
    this.branches.push({ writes, reads: new Map() });
    return this.branches.at(-1)!;
  }
}
