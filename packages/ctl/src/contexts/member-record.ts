/**
 * Stores the members that a context has learned. Each record has a file of its own, because earlier releases reject
 * unknown fields in `contexts.json`, and so that concurrent commands cannot undo each other's changes to other contexts.
 */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt, contextsPath } from "@kvorum/proto";
import { AtomicFile } from "../io/atomic-file.ts";
import { getStateHome } from "../io/state-home.ts";
import { type Context } from "./context-file.ts";

export interface MemberRecord {
  /** In hexadecimal. */
  readonly clusterId: string;
  /** The endpoints in the order of use: the context's own that still lead to members, and then the other voters. */
  readonly endpoints: readonly string[];
  /** When the cluster reported these members, in milliseconds since the epoch. */
  readonly learnedAt: number;
  /** Records whether the members refuse a request for another cluster, which etcd does not. Absent until known. */
  readonly checksClusterId?: boolean | undefined;
  /** Present once the context has followed a restore: the cluster's term at that time, and the IDs that it left. */
  readonly restore?: { readonly term: number; readonly formerIds: readonly string[] } | undefined;
}

const digest = (value: unknown): string =>
  createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);

/** Contexts that differ only in their user share a record, and a context that is pointed elsewhere has none. */
export function recordKey({ flags }: Context): string {
  return digest([flags.get("endpoints"), flags.get("cacert")]);
}

/** The second path serves when the directory of the contexts is read-only, as /etc is for a sandboxed service. */
function recordPaths(env: NodeJS.ProcessEnv, context: Context): string[] {
  const file = contextsPath(env);
  if (file === undefined) return [];
  const key = recordKey(context);
  const state = getStateHome(env);
  const fallback = state ? [join(state, "kvorumctl", `members-${digest([file, key])}`)] : [];
  return [`${file}.members-${key}`, ...fallback];
}

function readFile(path: string): MemberRecord[] {
  try {
    const record = JSON.parse(readFileSync(path, "utf8")) as MemberRecord;
    const { clusterId, endpoints, learnedAt, restore } = record;
    const isValid =
      /^[0-9a-f]{1,16}$/.test(clusterId) &&
      Number.isFinite(learnedAt) &&
      (restore === undefined || Array.isArray(restore.formerIds)) &&
      endpoints.length > 0 &&
      endpoints.every((endpoint) => typeof endpoint === "string");
    return isValid ? [record] : [];
  } catch {
    return []; // The next command learns the members again.
  }
}

export function readRecord(env: NodeJS.ProcessEnv, context: Context): MemberRecord | undefined {
  const records = recordPaths(env, context).flatMap(readFile);
  return records.toSorted((a, b) => b.learnedAt - a.learnedAt)[0];
}

/** Returns false if no location is writable. */
export function writeRecord(
  env: NodeJS.ProcessEnv,
  context: Context,
  record: MemberRecord,
): boolean {
  const text = `${JSON.stringify(record)}\n`;
  for (const path of recordPaths(env, context)) {
    try {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      AtomicFile.writeSync({ path, text, mode: 0o600, isShared: true });
      return true;
    } catch {
      // The command itself has no need of the file.
    }
  }
  return false;
}

export function removeRecord(env: NodeJS.ProcessEnv, context: Context): void {
  // If one file is read-only, a newer record in the other location takes precedence over it.
  for (const path of recordPaths(env, context)) attempt(() => rmSync(path, { force: true }));
}

/** Returns the context with the endpoints that it has learned in place of its own. */
export function withLearnedEndpoints(env: NodeJS.ProcessEnv, context: Context): Context {
  const endpoints = readRecord(env, context)?.endpoints;
  if (endpoints === undefined) return context;
  return { ...context, flags: new Map(context.flags).set("endpoints", endpoints) };
}

/** Applies a change of addresses that was made while the cluster was down. `after` is the context with that change. */
export function moveRecord(
  env: NodeJS.ProcessEnv,
  { before, after }: { readonly before: Context; readonly after: Context },
  move: (endpoints: readonly string[]) => readonly string[],
): void {
  const record = readRecord(env, before);
  if (record === undefined) return;
  const endpoints = move(record.endpoints);
  if (endpoints !== record.endpoints) writeRecord(env, after, { ...record, endpoints });
}
