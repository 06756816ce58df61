/**
 * Caches the cluster IDs last seen at the endpoints of read-only contexts, for use when those endpoints do not respond,
 * those that all endpoints of a context have reported, and those of other clusters that ran beside the context's own.
 *
 * The IDs are stored in a separate file next to the contexts, for two reasons: release 0.2.0 rejects unknown fields in
 * a context, and a command that rewrote the contexts file to update an ID could undo a concurrent `context add`. The
 * file is a cache, so errors are ignored.
 */
import { readFileSync } from "node:fs";
import { attempt, contextsPath } from "@kvorum/proto";
import { AtomicFile } from "../io/atomic-file.ts";
import { ENDPOINT_FLAGS } from "./choose-context.ts";
import { type Context } from "./context-file.ts";

type Ids = Readonly<Record<string, unknown>>;

/** Selects the cache entry: the ID that any endpoint of the context has reported, or the one that all have. */
type Reporters = "any" | "all";

const OWNER_ONLY = 0o600;
const FOREIGN_IDS_MAX = 8;

function cachePath(env: NodeJS.ProcessEnv): string | undefined {
  const path = contextsPath(env);
  return path === undefined ? undefined : `${path}.ids`;
}

/**
 * The cache is keyed by endpoints rather than by name, so a context that is pointed at another cluster loses its ID.
 */
function cacheKey({ flags }: Context, reporters: Reporters | "foreign"): string {
  const endpoints = ENDPOINT_FLAGS.map((name) => String(flags.get(name) ?? ""))
    .join(" ")
    .trimEnd();
  return reporters === "any" ? endpoints : `${reporters} of ${endpoints}`;
}

function read(path: string | undefined): Ids {
  if (path === undefined) return {};
  return { ...attempt(() => JSON.parse(readFileSync(path, "utf8")) as Ids) };
}

function write(path: string, ids: Ids): void {
  const text = `${JSON.stringify(ids, undefined, 2)}\n`;
  // Without the file, the ID is fetched whenever it is needed.
  attempt(() => AtomicFile.writeSync({ path, text, mode: OWNER_ONLY, isShared: true }));
}

export function readCachedId(
  env: NodeJS.ProcessEnv,
  context: Context,
  reporters: Reporters = "any",
): bigint | undefined {
  return parseId(read(cachePath(env))[cacheKey(context, reporters)]);
}

function parseId(id: unknown): bigint | undefined {
  return typeof id === "string" && /^[0-9a-f]{1,16}$/.test(id) ? BigInt(`0x${id}`) : undefined;
}

/** An undefined `id` evicts the entry. */
export function cacheClusterId(
  env: NodeJS.ProcessEnv,
  context: Context,
  id: bigint | undefined,
  reporters: Reporters = "any",
): void {
  const path = cachePath(env);
  if (path === undefined || id === 0n || readCachedId(env, context, reporters) === id) return;
  write(path, { ...read(path), [cacheKey(context, reporters)]: id?.toString(16) });
}

export function readForeignIds(env: NodeJS.ProcessEnv, context: Context): bigint[] {
  const ids = read(cachePath(env))[cacheKey(context, "foreign")];
  return Array.isArray(ids) ? ids.flatMap((id) => parseId(id) ?? []) : [];
}

export function updateForeignIds(
  env: NodeJS.ProcessEnv,
  context: Context,
  update: (ids: readonly bigint[]) => readonly bigint[],
): void {
  const path = cachePath(env);
  const before = readForeignIds(env, context);
  const after = [...new Set(update(before))].slice(-FOREIGN_IDS_MAX);
  if (path === undefined || before.join() === after.join()) return;
  const ids = after.map((id) => id.toString(16));
  write(path, { ...read(path), [cacheKey(context, "foreign")]: ids });
}

/** Evicts the IDs of all contexts except the given ones. */
export function pruneCachedIds(env: NodeJS.ProcessEnv, contexts: Iterable<Context>): void {
  const path = cachePath(env);
  const retainedKeys = new Set(
    [...contexts].flatMap((context) =>
      (["any", "all", "foreign"] as const).map((kind) => cacheKey(context, kind)),
    ),
  );
  const all = Object.entries(read(path));
  const retained = all.filter(([key]) => retainedKeys.has(key));
  if (path !== undefined && retained.length < all.length) write(path, Object.fromEntries(retained));
}
