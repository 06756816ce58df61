/** Makes keys as a file has them. Keys that are right already are left alone. */
import { deleteOp, putOp } from "@kvorum/client";
import type { KeyValue } from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { fromBytes } from "../go/byte-string.ts";
import { withPrefix } from "../input/key-range.ts";
import { hexId } from "../printers/rows.ts";
import type { KeyFile } from "./files/key-file.ts";
import type { KeyRecord } from "./files/record.ts";
import { type Guard, GuardedWriter, type Step } from "./guarded-writer.ts";
import { shown } from "./key-text.ts";
import { pagesOf, PinnedReader, type Store } from "./pages.ts";
import type { Action, Change } from "./plan.ts";
import { readKeys } from "./read-keys.ts";
import { OPERATIONS_MAX } from "./txn-size.ts";

export interface ApplyOptions {
  /** Only finds out what would change. */
  readonly isDryRun: boolean;
  /** Compares and writes values only: keys keep their leases, and new ones have none. */
  readonly ignoresLeases: boolean;
  /** Called with changes when they have been made, or found in a dry run. */
  readonly onChanges: (changes: readonly Change[]) => Promise<void> | void;
}

type PlannedStep = Step & Change;

/** A key of the file, and what the store has under its name. */
interface Pair {
  readonly wanted: KeyRecord;
  readonly there: KeyValue | undefined;
}

export class FileApplier {
  readonly #store: Store;
  readonly #file: KeyFile;
  readonly #options: ApplyOptions;
  readonly #writer: GuardedWriter<PlannedStep>;
  #written: PlannedStep[] = [];
  unchanged = 0;

  constructor(store: Store, file: KeyFile, options: ApplyOptions) {
    this.#store = store;
    this.#file = file;
    this.#options = options;
    this.#writer = new GuardedWriter(store, (steps) => void this.#written.push(...steps));
  }

  /** The revision of the last change; 0 when there was none. */
  get revision(): number {
    return this.#writer.revision;
  }

  /** Throws an error that names a key of the file that has another value in the store. */
  async refuseOverwriting(): Promise<void> {
    for await (const pairs of this.#pairs()) {
      const other = pairs.find((pair) => pair.there !== undefined && !this.#isSame(pair));
      if (other === undefined) continue;
      const text = `${shown(other.wanted.key)} exists and has another value; overwrite it with --force`;
      throw new CtlError(ExitCode.error, text);
    }
  }

  /** Creates and changes keys. With `isFresh`, none of them is expected to exist. */
  async write(isFresh = false): Promise<void> {
    for await (const pairs of this.#pairs(isFresh)) {
      const steps: PlannedStep[] = [];
      for (const pair of pairs) {
        if (this.#isSame(pair)) this.unchanged++;
        else steps.push(this.#putStep(pair));
      }
      await this.#take(steps);
    }
    await this.#finish();
  }

  /** Deletes keys that have been found missing in the file. */
  async delete(missing: readonly Guard[]): Promise<void> {
    for (let start = 0; start < missing.length; start += OPERATIONS_MAX) {
      const guards = missing.slice(start, start + OPERATIONS_MAX);
      await this.#take(
        guards.map((guard) => ({
          action: "delete",
          key: guard.key,
          guards: [guard],
          operations: [deleteOp(guard.key)],
        })),
      );
    }
    await this.#finish();
  }

  async #take(steps: readonly PlannedStep[]): Promise<void> {
    if (this.#options.isDryRun) return this.#options.onChanges(steps);
    for (const step of steps) await this.#writer.add(step);
    return this.#tell();
  }

  async #finish(): Promise<void> {
    try {
      await this.#writer.end();
    } finally {
      await this.#tell();
    }
  }

  async #tell(): Promise<void> {
    const written = this.#written;
    this.#written = [];
    if (written.length > 0) await this.#options.onChanges(written);
  }

  async *#pairs(isFresh = false): AsyncGenerator<readonly Pair[], void, void> {
    let records: KeyRecord[] = [];
    const compared = async (): Promise<readonly Pair[]> => {
      const keys = records.map(({ key }) => key);
      const there = isFresh ? [] : await readKeys(this.#store, keys);
      return records.map((wanted, i) => ({ wanted, there: there[i] }));
    };
    for await (const batch of this.#file.records()) {
      for (const record of batch) {
        records.push(record);
        if (records.length < OPERATIONS_MAX) continue;
        yield await compared();
        records = [];
      }
    }
    if (records.length > 0) yield await compared();
  }

  #isSame({ wanted, there }: Pair): boolean {
    if (there === undefined || Buffer.compare(wanted.value, there.value) !== 0) return false;
    return this.#options.ignoresLeases || wanted.lease === there.lease;
  }

  #putStep({ wanted: { key, value, lease }, there }: Pair): PlannedStep {
    const action: Action = there === undefined ? "create" : "change";
    const kept = there?.lease ?? 0n;
    const put = putOp(key, value, { lease: this.#options.ignoresLeases ? kept : lease });
    const guards = [{ key, modRevision: there?.modRevision ?? 0 }];
    return { action, key, guards, operations: [put] };
  }
}

/** The keys below a prefix that the file does not have. No value is read. */
export async function missingKeys(
  store: Store,
  file: KeyFile,
  prefix: Uint8Array,
): Promise<readonly Guard[]> {
  const missing: Guard[] = [];
  for await (const { kvs } of pagesOf(store, withPrefix(fromBytes(prefix)), { keysOnly: true })) {
    for (const { key, modRevision } of kvs) {
      if (!file.has(key)) missing.push({ key: Buffer.from(key), modRevision });
    }
  }
  return missing;
}

/** Throws an error that names a lease of the file that has expired, or belongs to another cluster. */
export async function refuseLostLeases(
  { client, call }: Store,
  leases: ReadonlySet<bigint>,
): Promise<void> {
  for (const ID of leases) {
    const { TTL } = await call((limits) => client.lease.timeToLive({ ID }, limits));
    if (TTL > 0) continue;
    const text = `there is no lease ${hexId(ID)}, which the file names; write the keys without leases by --ignore-leases`;
    throw new CtlError(ExitCode.error, text);
  }
}

/** True when there is no key below the prefix. */
export async function isEmpty(store: Store, prefix: Uint8Array): Promise<boolean> {
  return (await new PinnedReader(store).count(withPrefix(fromBytes(prefix)))) === 0;
}
