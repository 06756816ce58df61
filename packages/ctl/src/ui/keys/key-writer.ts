/** Everything by which the `ui` changes keys. With `--read-only` there is none. */
import { deleteOp, putOp } from "@kvorum/client";
import type { RequestOp } from "@kvorum/proto";
import { fromBytes } from "../../go/byte-string.ts";
import { oneKey, withPrefix } from "../../input/key-range.ts";
import { keyCount } from "../../keyspace/key-count.ts";
import {
  ChangedMeanwhileError,
  type Guard,
  GuardedWriter,
  type Step,
} from "../../bulk/guarded-writer.ts";
import { Plan } from "../../bulk/plan.ts";
import { planUndo, type UndoOrder } from "../../bulk/plan-undo.ts";
import { writePlan } from "../../bulk/write-plan.ts";
import { shown } from "../../keyspace/key-text.ts";
import type { Store } from "../../keyspace/pages.ts";
import { beforeLastChange } from "../../past/last-change.ts";
import { openPast } from "../../past/past.ts";
import { summary } from "../../past/value-text.ts";
import type { Lend } from "../context.ts";
import type { ChosenKey } from "./key-list.ts";

/** A change that waits for the user's consent. */
export interface Proposal<Result = string> {
  readonly question: string;
  /** Makes the change, and says what has been done. */
  readonly run: () => Promise<Result>;
}

/** A deletion that has been made, of a key or of all keys in a folder. */
export interface Deletion {
  readonly target: ChosenKey;
  readonly revision: number;
  readonly count: number;
}

/** Opens the user's editor with the value of a key. Says what has been done. */
export type EditKey = (key: string) => Promise<string>;

export class KeyWriter {
  readonly #store: Store;
  readonly #editKey: EditKey;
  /** The plan of the last question, which the user may never answer. */
  #plan: Plan | undefined;

  constructor(store: Store, editKey: EditKey) {
    this.#store = store;
    this.#editKey = editKey;
  }

  edit({ name, isFolder }: ChosenKey, lend: Lend): Promise<string> {
    if (isFolder) return Promise.resolve("a folder has no value: choose a key");
    return lend(() => this.#editKey(fromBytes(name)));
  }

  /** Makes a key what it was before its last change. */
  async undoing({ name, isFolder }: ChosenKey): Promise<Proposal> {
    if (isFolder) throw new Error("choose a key; for a folder there is kvorumctl undo --prefix");
    const range = oneKey(fromBytes(name));
    const past = await openPast(this.#store, range);
    const target = await beforeLastChange(this.#store, past, range);
    const { plan, skipped } = await this.#planUndo({ past, range, ...target });
    const [edit] = plan.largest?.change ?? [];
    if (skipped.leaseEnded.count > 0) throw new Error("the lease of the version before has ended");
    if (edit === undefined) {
      const isUnknown = skipped.forgotten.count > 0 || skipped.unknown.text !== undefined;
      throw new Error(`the version before ${isUnknown ? "is not known any more" : "was the same"}`);
    }
    const value = edit.action === "delete" ? undefined : edit.value;
    const effect =
      value === undefined
        ? `delete ${shown(name)} again`
        : `make ${shown(name)} ${summary(value)} again`;
    return {
      question: `${effect}?`,
      run: async () => {
        await this.#write(plan);
        return `${shown(name)} is what it was`;
      },
    };
  }

  /**
   * Brings back the keys that one deletion removed. Keys that somebody has written since, and all other keys of the
   * folder, stay as they are.
   */
  async undoingDeletion({ target, revision, count }: Deletion): Promise<Proposal> {
    const { name, isFolder } = target;
    const range = (isFolder ? withPrefix : oneKey)(fromBytes(name));
    const past = await openPast(this.#store, range);
    const order = { past, range, revision: revision - 1, onlyDeleted: true };
    const { plan, skipped } = await this.#planUndo(order);
    const { length } = plan;
    const why = skipped.leaseEnded.count > 0 ? "lease ended or written since" : "written since";
    if (length === 0) throw new Error(`nothing to bring back (${why}): ${shown(name)}`);
    const what = isFolder ? `${keyCount(length)} in ${shown(name)}` : shown(name);
    const others = length < count ? `, but not ${count - length} (${why})` : "";
    return {
      question: `undo the deletion: bring back ${what}${others}?`,
      run: async () => {
        try {
          await this.#write(plan);
        } catch (error) {
          if (!(error instanceof ChangedMeanwhileError)) throw error;
          throw new Error("somebody wrote there meanwhile; u offers what is still missing", {
            cause: error,
          });
        }
        return `brought back ${what}`;
      },
    };
  }

  /** Writes a key that does not exist. Resolves to false, and changes nothing, if it does. */
  async create(name: Uint8Array, value: Uint8Array): Promise<boolean> {
    try {
      await this.#writeIfUnchanged({ key: name, modRevision: 0 }, putOp(name, value));
      return true;
    } catch (error) {
      if (error instanceof ChangedMeanwhileError) return false;
      throw error;
    }
  }

  /** Deletes a key if it is still as it was when the user was asked, or all keys of a folder. */
  async deletion(target: ChosenKey): Promise<Proposal<Deletion>> {
    const { client, call } = this.#store;
    const { name, isFolder } = target;
    if (isFolder) {
      const range = withPrefix(fromBytes(name));
      const { count } = await call((limits) =>
        client.kv.range({ ...range, countOnly: true }, limits),
      );
      return {
        question: `delete the ${keyCount(count)} in ${shown(name)}?`,
        run: async () => {
          const { deleted, header } = await call((limits) => client.kv.deleteRange(range, limits));
          // Without a deletion, the revision in the header is that of somebody else's change.
          if (deleted === 0) throw new Error(`${shown(name)} is gone already`);
          return { target, revision: header?.revision ?? 0, count: deleted };
        },
      };
    }
    const [kv] = (await call((limits) => client.kv.range({ key: name, keysOnly: true }, limits)))
      .kvs;
    if (kv === undefined) throw new Error(`${shown(name)} is gone already`);
    return {
      question: `delete ${shown(name)}?`,
      run: async () => {
        const guard = { key: name, modRevision: kv.modRevision };
        return { target, revision: await this.#writeIfUnchanged(guard, deleteOp(name)), count: 1 };
      },
    };
  }

  async #planUndo(order: Omit<UndoOrder, "withoutLease">) {
    await this.#plan?.close();
    const plan = new Plan();
    this.#plan = plan;
    return { plan, skipped: await planUndo(plan, this.#store, { ...order, withoutLease: false }) };
  }

  async #write(plan: Plan): Promise<void> {
    const { failure } = await writePlan(this.#store, plan);
    await plan.close();
    if (failure !== undefined) throw failure.error;
  }

  /** Resolves to the revision of the change. */
  async #writeIfUnchanged(guard: Guard, operation: RequestOp): Promise<number> {
    const writer = new GuardedWriter<Step>(this.#store);
    await writer.add({ guards: [guard], operations: [operation] });
    await writer.end();
    return writer.revision;
  }
}
