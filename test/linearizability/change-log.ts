/** Collects the changes of the workload's keys with a watch. */
import { type Client, prefixRange } from "@kvorum/client";
import { text } from "../client/connect.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import type { Change } from "./find-violations.ts";
import { PREFIX } from "./workload.ts";

export class ChangeLog {
  readonly changes: Change[] = [];
  #failure: unknown;

  constructor(client: Client, startRevision = 1) {
    this.#collect(client, startRevision).catch((error: unknown) => (this.#failure = error));
  }

  /** Resolves to the changes up to a revision, once the watch has reached it. */
  async readUntil(revision: number): Promise<Change[]> {
    await waitFor(() => {
      if (this.#failure !== undefined)
        throw new PermanentError("a watch failed", { cause: this.#failure });
      return (this.changes.at(-1)?.revision ?? 0) >= revision;
    }, `a watch to reach revision ${revision}`);
    return this.changes.filter((change) => change.revision <= revision);
  }

  async #collect(client: Client, startRevision: number): Promise<void> {
    for await (const { kv } of client.watch({ ...prefixRange(PREFIX), startRevision }).events()) {
      this.changes.push({ revision: kv!.modRevision, key: text(kv!.key), value: text(kv!.value) });
    }
  }
}

export async function readRevision(client: Client): Promise<number> {
  return (await client.kv.range({ key: PREFIX })).header!.revision;
}
