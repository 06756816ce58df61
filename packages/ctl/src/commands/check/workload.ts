import { CompactionRequest, DeleteRangeRequest, RangeRequest } from "@kvorum/proto";
import type { Client } from "@kvorum/client";
import { quote } from "@kvorum/proto/go";
import type { CommandContext } from "../../command.ts";
import { badFeature, invalidInput } from "../../ctl-error.ts";
import { prefixRange } from "../../input/key-range.ts";
import { openSpinner } from "../../io/progress.ts";
import { trapSignals } from "../../io/signals.ts";
import { type LoadStats, runWriteLoad, type WriteLoad } from "./write-load.ts";

export type LoadModel = "s" | "m" | "l" | "xl";

const MODELS: Readonly<Record<string, LoadModel>> = {
  s: "s",
  small: "s",
  m: "m",
  medium: "m",
  l: "l",
  large: "l",
  xl: "xl",
  xLarge: "xl",
};

const CLEANUP_TIMEOUT_MS = 30_000;

export function parseLoadModel(name: string): LoadModel {
  const model = Object.hasOwn(MODELS, name) ? MODELS[name] : undefined;
  if (model !== undefined) return model;
  throw badFeature(`unknown load option ${name}`);
}

/**
 * Throws if the prefix has keys, because the check deletes the whole prefix when it finishes. The error
 * suggests `command` for deleting them.
 */
export async function requireEmptyPrefix(
  client: Client,
  prefix: string,
  command: string,
): Promise<void> {
  const request = RangeRequest.create({ ...prefixRange(prefix), limit: 1 });
  const { kvs } = await client.kv.range(request);
  if (kvs.length === 0) return;
  const text = `prefix ${quote(prefix)} has keys. Delete with ${command} first`;
  throw invalidInput(text);
}

export function deleteKeys(client: Client, prefix: string): Promise<number> {
  return client.kv
    .deleteRange(DeleteRangeRequest.create(prefixRange(prefix)), { timeoutMs: CLEANUP_TIMEOUT_MS })
    .then(({ header }) => header?.revision ?? 0);
}

export async function compactAt(
  { io }: CommandContext,
  client: Client,
  revision: number,
): Promise<void> {
  io.out(`Compacting with revision ${revision}\n`);
  const request = CompactionRequest.create({ revision, physical: true });
  await client.kv.compact(request, { timeoutMs: CLEANUP_TIMEOUT_MS });
  io.out(`Compacted with revision ${revision}\n`);
}

export async function defragmentAll(
  { io, session }: CommandContext,
  client: Client,
): Promise<void> {
  for (const endpoint of (await session()).endpoints) {
    io.out(`Defragmenting ${quote(endpoint)}\n`);
    await client.maintenance.defragment(endpoint, { timeoutMs: CLEANUP_TIMEOUT_MS });
    io.out(`Defragmented ${quote(endpoint)}\n`);
  }
}

/** Prints each error with its count. Returns true when there are any. */
export function printErrors({ io }: CommandContext, errors: ReadonlyMap<string, number>): boolean {
  if (errors.size === 0) return false;
  io.out("FAIL: too many errors\n");
  for (const [text, count] of errors) io.out(`FAIL: ERROR(${text}) -> ${count}\n`);
  return true;
}

/** Writes through `clients` connections. On a terminal, a spinner shows the number of writes with their `unit`. */
export async function writeUntilInterrupted(
  { io, session }: CommandContext,
  title: string,
  unit: string,
  load: Omit<WriteLoad, "clients" | "signal"> & { readonly clients: number },
): Promise<LoadStats> {
  const { client, createExtraClient } = await session();
  const others = Array.from({ length: load.clients - 1 }, () =>
    createExtraClient({ balancing: "roundRobin" }),
  );
  using trap = trapSignals();
  using spinner = await openSpinner(io, title);
  const onWrite = (done: number): void => spinner.show(`${done} ${unit}`);
  return await runWriteLoad({
    ...load,
    clients: [client, ...others],
    signal: trap.signal,
    onWrite,
  });
}
