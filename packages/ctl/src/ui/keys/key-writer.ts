/** Performs all of the UI's key writes. Not instantiated with `--read-only`. */
import { deleteOp, putOp } from "@kvorum/client";
import { fromBytes } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { singleKeyRange, prefixRange } from "../../input/key-range.ts";
import { formatKeyCount, formatKey } from "../../printers/format-key.ts";
import { ConcurrentModificationError, writeIfUnchanged } from "../../bulk/guarded-writer.ts";
import { Plan } from "../../bulk/plan.ts";
import { planUndo, type UndoRequest } from "../../bulk/plan-undo.ts";
import type { SkippedKeys } from "../../bulk/skipped-keys.ts";
import { writePlan } from "../../bulk/write-plan.ts";
import type { Store } from "../../keyspace/pages.ts";
import { findUndoTarget } from "../../history/undo-target.ts";
import { openHistory } from "../../history/open-history.ts";
import { summarizeValue } from "../../history/format-value.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import type { SuspendFor } from "../context.ts";
import type { SelectedKey } from "./key-list.ts";
import { partialWriteError } from "../../bulk/run-bulk-change.ts";
import { withBackoff } from "../../keyspace/back-off.ts";

/** A write that awaits the user's confirmation. */
export interface PendingWrite<Result = string> {
  readonly question: string;
  /** Performs the write. With the default `Result` type, resolves to a status message. */
  readonly run: () => Promise<Result>;
}

/** A completed deletion of a key or a directory. */
export interface Deletion {
  readonly target: SelectedKey;
  readonly revision: number;
  readonly count: number;
}

/** Opens a key's value in the user's editor. Resolves to a status message. */
export type EditKey = (key: string) => Promise<string>;

function leaseWarning({ leasedChanges }: SkippedKeys): string {
  return leasedChanges > 0 ? " (live lease, may be a lock)" : "";
}

function skipReason({ liveLease, leaseExpired, newer }: SkippedKeys): string {
  if (liveLease.count === 0) {
    return leaseExpired.count > 0 ? "lease expired or key rewritten" : "rewritten since";
  }
  const others = leaseExpired.count + newer.count > 0 ? ", expired or rewritten" : "";
  return `possible locks with a live lease${others}`;
}

export class KeyWriter {
  readonly #store: Store;
  readonly #editKey: EditKey;
  readonly #decoder: Decoder | undefined;
  /** The most recent undo plan. If the user declines it, it stays open until the next plan replaces it. */
  #plan: Plan | undefined;

  constructor(store: Store, editKey: EditKey, decoder?: Decoder) {
    this.#decoder = decoder;
    this.#store = withBackoff(store);
    this.#editKey = editKey;
  }

  edit({ name, isDirectory }: SelectedKey, suspendFor: SuspendFor): Promise<string> {
    if (isDirectory) return Promise.resolve("a directory has no value; select a key");
    return suspendFor(() => this.#editKey(fromBytes(name)));
  }

  /** Prepares to revert the last change of a key. */
  async prepareUndo({ name, isDirectory }: SelectedKey): Promise<PendingWrite> {
    if (isDirectory)
      throw new Error(
        `select a key; for a directory, use ${kvorumctl("undo", [], { prefix: true })}`,
      );
    const range = singleKeyRange(fromBytes(name));
    const history = await openHistory(this.#store, range);
    const target = await findUndoTarget(this.#store, history, range);
    const { plan, skipped } = await this.#planUndo({
      history,
      range,
      ...target,
      includeLeased: true,
    });
    const [edit] = plan.largest?.change ?? [];
    if (skipped.leaseExpired.count > 0) {
      throw new Error("the previous version's lease no longer exists");
    }
    if (edit === undefined) {
      const isUnknown = skipped.noHistory.count > 0 || skipped.incomplete.warning !== undefined;
      throw new Error(
        `the previous version ${isUnknown ? "is no longer available" : "is identical"}`,
      );
    }
    const value = edit.action === "delete" ? undefined : edit.value;
    const effect =
      value === undefined
        ? `undo the creation: delete ${formatKey(name)}`
        : `revert ${formatKey(name)} to ${this.#decoder?.decode(name, value)?.title ?? summarizeValue(value)}`;
    return {
      question: `${effect}${leaseWarning(skipped)}?`,
      run: async () => {
        await this.#write(plan);
        return `${formatKey(name)} reverted`;
      },
    };
  }

  /**
   * Prepares to restore the keys that one deletion removed. Keys that have been written since, and all other keys in
   * the directory, are left unchanged. So are a directory's keys with a live lease: another client may have taken a
   * deleted lock.
   */
  async prepareRestore({ target, revision, count }: Deletion): Promise<PendingWrite> {
    const { name, isDirectory } = target;
    const range = (isDirectory ? prefixRange : singleKeyRange)(fromBytes(name));
    const history = await openHistory(this.#store, range);
    const undoRequest = {
      history,
      range,
      revision: revision - 1,
      onlyDeleted: true,
      includeLeased: !isDirectory,
    };
    const { plan, skipped } = await this.#planUndo(undoRequest);
    const { length } = plan;
    const reason = skipReason(skipped);
    if (length === 0) throw new Error(`nothing to restore (${reason}): ${formatKey(name)}`);
    const description = isDirectory
      ? `${formatKeyCount(length)} in ${formatKey(name)}`
      : formatKey(name);
    const skippedNote = length < count ? `, skipping ${count - length} (${reason})` : "";
    return {
      question: `undo the deletion: restore ${description}${skippedNote}${leaseWarning(skipped)}?`,
      run: async () => {
        try {
          await this.#write(plan);
        } catch (error) {
          if (!(error instanceof ConcurrentModificationError)) throw error;
          throw new Error("a concurrent write interfered; press u to restore the remaining keys", {
            cause: error,
          });
        }
        return `restored ${description}`;
      },
    };
  }

  /** Creates a key. Resolves to false, without writing, if the key exists. */
  async create(name: Uint8Array, value: Uint8Array): Promise<boolean> {
    try {
      await writeIfUnchanged(this.#store, { key: name, modRevision: 0 }, putOp(name, value));
      return true;
    } catch (error) {
      if (error instanceof ConcurrentModificationError) return false;
      throw error;
    }
  }

  /**
   * Prepares to delete a directory or a single key. Deleting a single key fails if it is modified before the user
   * confirms.
   */
  async prepareDelete(target: SelectedKey): Promise<PendingWrite<Deletion>> {
    const { client, call } = this.#store;
    const { name, isDirectory } = target;
    if (isDirectory) {
      const range = prefixRange(fromBytes(name));
      const { count } = await call((options) =>
        client.kv.range({ ...range, countOnly: true }, options),
      );
      return {
        question: `delete the ${formatKeyCount(count)} in ${formatKey(name)}?`,
        run: async () => {
          const { deleted, header } = await call((options) =>
            client.kv.deleteRange(range, options),
          );
          // If nothing was deleted, the header's revision belongs to another client's write.
          if (deleted === 0) throw new Error(`${formatKey(name)} is already deleted`);
          return { target, revision: header?.revision ?? 0, count: deleted };
        },
      };
    }
    const [kv] = (await call((options) => client.kv.range({ key: name, keysOnly: true }, options)))
      .kvs;
    if (kv === undefined) throw new Error(`${formatKey(name)} is already deleted`);
    return {
      question: `delete ${formatKey(name)}?`,
      run: async () => {
        const guard = { key: name, modRevision: kv.modRevision };
        return {
          target,
          revision: await writeIfUnchanged(this.#store, guard, deleteOp(name)),
          count: 1,
        };
      },
    };
  }

  async #planUndo(undoRequest: Omit<UndoRequest, "withoutLease">) {
    await this.#plan?.close();
    const plan = new Plan();
    this.#plan = plan;
    return {
      plan,
      skipped: await planUndo(plan, this.#store, { ...undoRequest, withoutLease: false }),
    };
  }

  async #write(plan: Plan): Promise<void> {
    const { count, failure, isUncertain } = await writePlan(this.#store, plan);
    await plan.close();
    if (failure === undefined) return;
    const { error } = failure;
    if (plan.length === 1 || error instanceof ConcurrentModificationError) throw error;
    const resumeHint = (): string => "press u to restore the remaining keys";
    throw partialWriteError(error, { count, total: plan.length, isUncertain, resumeHint });
  }
}
