/**
 * Caches the cluster IDs last seen at the endpoints of read-only contexts, for use when those endpoints do not respond.
 *
 * The IDs are stored in a separate file next to the contexts, for two reasons: release 0.2.0 rejects unknown fields in
 * a context, and a command that rewrote the contexts file to update an ID could undo a concurrent `context add`. The
 * file is a cache, so errors are ignored.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { ENDPOINT_FLAGS } from "./choose-context.ts";
import { type Context, contextsPath } from "./context-file.ts";

type Ids = Readonly<Record<string, unknown>>;

const OWNER_ONLY = 0o600;

function pathOf(env: NodeJS.ProcessEnv): string | undefined {
  const path = contextsPath(env);
  return path === undefined ? undefined : `${path}.ids`;
}

/**
 * The cache is keyed by endpoints rather than by name, so a context that is pointed at another cluster loses
 * its ID.
 */
function keyOf({ flags }: Context): string {
  return ENDPOINT_FLAGS.map((name) => String(flags.get(name) ?? ""))
    .join(" ")
    .trimEnd();
}

function read(path: string | undefined): Ids {
  try {
    return path === undefined ? {} : { ...(JSON.parse(readFileSync(path, "utf8")) as Ids) };
  } catch {
    return {};
  }
}

function write(path: string, ids: Ids): void {
  const part = `${path}.${process.pid}.part`;
  try {
    try {
      writeFileSync(part, `${JSON.stringify(ids, undefined, 2)}\n`, { mode: OWNER_ONLY });
      renameSync(part, path);
    } finally {
      rmSync(part, { force: true });
    }
  } catch {
    // Without the file, the ID is fetched whenever it is needed.
  }
}

export function knownId(env: NodeJS.ProcessEnv, context: Context): bigint | undefined {
  const id = read(pathOf(env))[keyOf(context)];
  return typeof id === "string" && /^[0-9a-f]{1,16}$/.test(id) ? BigInt(`0x${id}`) : undefined;
}

export function saveKnownId(env: NodeJS.ProcessEnv, context: Context, id: bigint): void {
  const path = pathOf(env);
  if (path === undefined || id === 0n || knownId(env, context) === id) return;
  write(path, { ...read(path), [keyOf(context)]: id.toString(16) });
}

/** Evicts the IDs of all contexts except the given ones. */
export function pruneKnownIds(env: NodeJS.ProcessEnv, contexts: Iterable<Context>): void {
  const path = pathOf(env);
  const retainedKeys = new Set([...contexts].map(keyOf));
  const all = Object.entries(read(path));
  const kept = all.filter(([key]) => retainedKeys.has(key));
  if (path !== undefined && kept.length < all.length) write(path, Object.fromEntries(kept));
}
