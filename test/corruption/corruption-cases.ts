/**
 * Starts a real member on corrupted copies of a data directory. Two outcomes are acceptable:
 *
 * - The member serves correct data and rejects reads of lost keys with an error that names them, including after a
 *   compaction, a defragmentation and a restart.
 * - It refuses to start, names the corrupt file, and leaves the copy unchanged.
 *
 * Only after damage that a crash can also leave, it may serve an earlier state that has every write before the damage.
 */
import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { basename } from "node:path";
import type { Etcd3 } from "etcd3";
import { dataDirOf, type Member } from "../harness/member.ts";
import { testEngine } from "../harness/server-kind.ts";
import type { Corruption } from "./corruptions.ts";
import { digestFiles } from "./digest-files.ts";
import { findIntactRevision, followAdvice } from "./follow-advice.ts";
import {
  type Content,
  keysAt,
  readContent,
  type PreparedStore,
  toStoredKey,
  withClient,
} from "./prepared-store.ts";

/** A member that neither serves nor exits within this time is considered hung. */
const START_TIMEOUT_MS = 60_000;

export type Outcome = "served" | "lost writes" | "refused" | "read refused" | "recovered";

export interface RunOptions {
  readonly concurrency: number;
  readonly log: (line: string) => void;
  /** True to run the commands that a refusal names. */
  readonly followsAdvice?: boolean;
}

/**
 * Returns the count of each outcome. Throws one error that lists every data loss, data change and unexplained failure.
 */
export async function runCorruptionCases(
  store: PreparedStore,
  corruptions: readonly Corruption[],
  { concurrency, log, followsAdvice }: RunOptions,
): Promise<ReadonlyMap<Outcome, number>> {
  const counts = new Map<Outcome, number>();
  const failures: string[] = [];
  const queue = corruptions.entries();
  const work = async (worker: number): Promise<void> => {
    const member = await store.cluster.newMember(`damaged${worker}`);
    member.flags["name"] = store.cluster.member(0).name;
    for (const [index, corruption] of queue) {
      const dataDir = dataDirOf(store.cluster.dir, `copy${index}`);
      cpSync(store.dataDir, dataDir, { recursive: true, preserveTimestamps: true });
      corruption.apply(dataDir);
      const name = `${corruption.file} ${corruption.description}`;
      try {
        let outcome = await runCase(store, member, { corruption, dataDir });
        if (
          followsAdvice &&
          outcome === "refused" &&
          (await followAdvice(store, member, corruption))
        )
          outcome = "recovered";
        counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
        log(`${outcome.padEnd(12)} ${name}`);
      } catch (error) {
        failures.push(`${name}: ${String(error).slice(0, 1_000)}\n${member.logTail(3)}`);
        log(`FAULT        ${name}`);
      } finally {
        if (member.running) await member.kill();
        rmSync(dataDir, { recursive: true });
      }
    }
  };
  await Promise.all(Array.from({ length: concurrency }, (_none, worker) => work(worker)));
  assert.ok(failures.length === 0, failures.join("\n\n"));
  return counts;
}

async function runCase(
  store: PreparedStore,
  member: Member,
  { corruption, dataDir }: { readonly corruption: Corruption; readonly dataDir: string },
): Promise<Outcome> {
  const before = digestFiles(dataDir);
  member.flags["data-dir"] = dataDir;
  member.spawn();
  const isServing = await member.ready(START_TIMEOUT_MS).then(
    () => true,
    () => false,
  );
  if (isServing && corruption.looksLikeCrash) return checkEarlierState(store, member, corruption);
  if (isServing) return checkServed(member, store.content, store.revisionsBack);
  const { code, signal } = await member.exited();
  assert.equal(code, 1, `the member exited with ${code ?? signal}`);
  assert.ok(
    member.hasLogged(expectedNameInError(corruption)),
    "the message does not name the file",
  );
  assert.deepEqual(digestFiles(dataDir), before, "the directory has changed");
  return "refused";
}

/**
 * Returns the name that the error must contain. A missing WAL segment is detected through the next segment or
 * the store, so the error names the directory. RocksDB's manifest has only a lower bound for the number of its log.
 */
function expectedNameInError({ file, description }: Corruption): string {
  const isMissingLog = file.endsWith(".log") && description === "removed";
  if (isMissingLog && testEngine() === "rocksdb") return ".log on is missing";
  return file.endsWith(".wal") ? "member/wal" : basename(file);
}

async function checkEarlierState(
  store: PreparedStore,
  member: Member,
  corruption: Corruption,
): Promise<Outcome> {
  const { header, kvs } = await withClient(member, (client) => client.getAll().exec());
  const [revision, intact] = [Number(header.revision), findIntactRevision(store, corruption)];
  assert.ok(revision >= intact, `it serves revision ${revision}, but ${intact} is intact`);
  assert.deepEqual(kvs.map(toStoredKey), keysAt(store.writes, revision));
  if (header.revision === store.content.revision) return "served";
  if (corruption.description.startsWith("zeroed")) {
    assert.ok(member.hasLogged("truncating a torn write"), "the loss is not logged");
  }
  return "lost writes";
}

async function checkServed(
  member: Member,
  content: Content,
  revisionsBack: number,
): Promise<Outcome> {
  const isIntact = await withClient(member, async (client) => {
    const lost = await findCorruptKeys(
      readContent(client, revisionsBack).then((all) => assert.deepEqual(all, content)),
    );
    await checkIntactKeys(client, content);
    await client.kv.compact({ revision: content.revision, physical: true });
    await client.maintenance.defragment();
    return lost.length === 0;
  });
  await member.stop();
  await member.start();
  await withClient(member, (client) => checkIntactKeys(client, content));
  return isIntact ? "served" : "read refused";
}

/** Verifies all keys except those that the member reports as corrupt. */
async function checkIntactKeys(client: Etcd3, content: Content): Promise<void> {
  const lost = await findCorruptKeys(client.getAll().exec());
  const bounds = ["\0", ...lost.toSorted().flatMap((key) => [key, `${key}\0`]), "\0"];
  const found: unknown[] = [];
  for (let index = 0; index < bounds.length; index += 2) {
    const [start, end] = bounds.slice(index, index + 2).map((key) => Buffer.from(key));
    const { kvs } = await client.kv.range({ key: start!, range_end: end! });
    found.push(...kvs.map(toStoredKey));
  }
  const expected = content.keys.filter(([key]) => !lost.includes(key));
  assert.deepEqual(found, expected);
}

/** Returns the keys named in the error of a rejected read. */
async function findCorruptKeys(read: Promise<unknown>): Promise<string[]> {
  try {
    await read;
    return [];
  } catch (error) {
    const names =
      error instanceof Error ? /corrupt on this member: (.*)/.exec(error.message) : null;
    if (names === null) throw error;
    return [...new Set([...names[1]!.matchAll(/key "([^"]*)"/g)].map((match) => match[1]!))];
  }
}
