/** The complete set of changes that a command will make, built before the first write. Large plans spill to disk. */
import { deleteOp, putOp } from "@kvorum/client";
import { EMPTY_BYTES, type KeyValue, type RequestOp } from "@kvorum/proto";
import { commandError, type CtlError } from "../ctl-error.ts";
import { Spool } from "../input/spool.ts";
import { formatKey } from "../printers/format-key.ts";
import type { Step } from "./guarded-writer.ts";
import type { SkippedKeys } from "./skipped-keys.ts";

/** A "keep" edit writes nothing. It only guards that the key has not changed. */
const ACTIONS = ["create", "change", "delete", "keep"] as const;
export type Action = (typeof ACTIONS)[number];

export interface Edit {
  readonly action: Action;
  readonly key: Uint8Array;
  /** The key's mod revision when it was read, or 0 if it did not exist. */
  readonly modRevision: number;
  readonly value?: Uint8Array | undefined;
  readonly lease?: bigint | undefined;
  /** The value that is replaced or deleted. Only previews with value diffs need it. */
  readonly previous?: Uint8Array | undefined;
}

/** Edits that are applied atomically, such as the put and the delete of a move. */
export type Change = readonly Edit[];

/** `existing` is the key's current version in the store, if any. */
export function putEdit(
  { key, value, lease }: Pick<KeyValue, "key" | "value" | "lease">,
  existing: KeyValue | undefined,
): Edit {
  const action = existing === undefined ? "create" : "change";
  return {
    action,
    key,
    value,
    lease,
    modRevision: existing?.modRevision ?? 0,
    previous: existing?.value,
  };
}

export function overwriteError(key: Uint8Array): CtlError {
  const text = `${formatKey(key)} exists with a different value; use --force to overwrite it`;
  return commandError(text);
}

/** Header field offsets. A spooled edit consists of the header, the key, the value and the previous value. */
const OFFSET = { action: 0, modRevision: 1, lease: 9, key: 17, value: 21, previous: 25 } as const;
const HEADER_BYTES = 29;

function encode(edit: Edit, keepsPrevious: boolean): Uint8Array[] {
  const { key, value = EMPTY_BYTES } = edit;
  const previous = (keepsPrevious ? edit.previous : undefined) ?? EMPTY_BYTES;
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  header[OFFSET.action] = ACTIONS.indexOf(edit.action);
  header.writeDoubleBE(edit.modRevision, OFFSET.modRevision);
  header.writeBigInt64BE(edit.lease ?? 0n, OFFSET.lease);
  header.writeUInt32BE(key.length, OFFSET.key);
  header.writeUInt32BE(value.length, OFFSET.value);
  header.writeUInt32BE(previous.length, OFFSET.previous);
  return [header, key, value, previous];
}

function decode(record: Buffer): Change {
  const edits: Edit[] = [];
  for (let offset = 0; offset < record.length;) {
    const start = offset;
    offset += HEADER_BYTES;
    const next = (field: number): Buffer => {
      const from = offset;
      offset += record.readUInt32BE(start + field);
      return record.subarray(from, offset);
    };
    edits.push({
      action: ACTIONS[record[start + OFFSET.action]!]!,
      modRevision: record.readDoubleBE(start + OFFSET.modRevision),
      lease: record.readBigInt64BE(start + OFFSET.lease),
      key: next(OFFSET.key),
      value: next(OFFSET.value),
      previous: next(OFFSET.previous),
    });
  }
  return edits;
}

function toOperations({ action, key, value = EMPTY_BYTES, lease = 0n }: Edit): RequestOp[] {
  if (action === "keep") return [];
  return [action === "delete" ? deleteOp(key) : putOp(key, value, { lease })];
}

export function toStep(change: Change): Step {
  return { guards: change, operations: change.flatMap(toOperations) };
}

export class Plan {
  /** True if planners must supply the previous values. */
  readonly keepsPrevious: boolean;
  /** The number of changes. */
  length = 0;
  /** The number of keys that need no change. */
  unchanged = 0;
  /** Set by planners that leave some differences in place. */
  skipped: SkippedKeys | undefined;
  readonly counts: Record<Action, number> = { create: 0, change: 0, delete: 0, keep: 0 };
  /** The change that needs the largest request. */
  largest: { readonly change: Change; readonly bytes: number } | undefined;
  /** The lowest and the highest key that is written. */
  bounds: { first: Buffer; last: Buffer } | undefined;
  readonly #spool = new Spool();

  constructor(keepsPrevious = false) {
    this.keepsPrevious = keepsPrevious;
  }

  /** Copies the edits. Calls must not overlap. */
  add(...change: Edit[]): Promise<void> {
    let bytes = 0;
    for (const { action, key, value } of change) {
      this.counts[action]++;
      // A request contains each key twice: in its guard and in its operation.
      bytes += 2 * key.length + (value?.length ?? 0);
      if (action !== "keep") this.#extendBounds(key);
    }
    this.length++;
    const parts = change.flatMap((edit) => encode(edit, this.keepsPrevious));
    if (bytes > (this.largest?.bytes ?? -1)) {
      this.largest = { change: decode(Buffer.concat(parts)), bytes };
    }
    return this.#spool.add(...parts);
  }

  /** Yields the changes in order, in batches. */
  async *changes(): AsyncGenerator<Change[], void, void> {
    for await (const records of this.#spool.read()) yield records.map(decode);
  }

  close(): Promise<void> {
    return this.#spool.close();
  }

  #extendBounds(key: Uint8Array): void {
    const bounds = (this.bounds ??= { first: Buffer.from(key), last: Buffer.from(key) });
    if (bounds.last.compare(key) < 0) bounds.last = Buffer.from(key);
    else if (bounds.first.compare(key) > 0) bounds.first = Buffer.from(key);
  }
}
