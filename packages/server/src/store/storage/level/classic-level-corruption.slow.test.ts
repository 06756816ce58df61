/** The backend must detect corruption that LevelDB misses: pages lost from its log and bit flips in its tables. */
import assert from "node:assert/strict";
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { nodeClock } from "../../../base/env/node-env.ts";
import { NodeFileSystem } from "../../../base/env/node-file-system.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import type { Backend } from "../backend.ts";
import { buckets } from "../buckets.ts";
import { openBackend } from "../open-backend.ts";
import { classicLevelOpener } from "./classic-level.ts";

const CHECKPOINTS = 40;
const KEYS = 25;
const TRIALS = 12;

const openEngine = classicLevelOpener({ clock: nodeClock, fs: new NodeFileSystem() });

async function open(directory: string): Promise<Backend> {
  return openBackend(await openEngine(directory));
}

/** Checkpoint `n` sets every key to a value that contains `n`. */
async function fill(directory: string, compact: boolean): Promise<void> {
  const backend = await open(directory);
  for (let n = 1; n <= CHECKPOINTS; n++) {
    for (let index = 0; index < KEYS; index++) {
      backend.put(buckets.lease, Buffer.from(`k${n % 7}-${index}`), Buffer.alloc(100, n));
      backend.append(Buffer.from([n, index]), Buffer.alloc(60, n));
    }
    await backend.checkpoint(() => ({ index: n, term: 1, confState: new Uint8Array(0) }));
  }
  if (compact) await backend.defragment();
  await backend.close();
}

/**
 * Reads everything and fails unless it is exactly the state of some checkpoint. If a table was corrupted, missing
 * records are reported rather than failed: corrupt records read as missing, and only the bucket's owner knows how many
 * to expect.
 */
async function verify(backend: Backend, isTable: boolean): Promise<number | "records are lost"> {
  const index = backend.loadApplied()?.index ?? 0;
  const iterator = backend.iterate(buckets.keyValue);
  let count = 0;
  for (;;) {
    const entries = await iterator.next(500);
    if (entries.length === 0) break;
    count += entries.length;
    for (const [key, value] of entries) assert.ok(Buffer.alloc(60, key[0]).equals(value));
  }
  await iterator.close();
  if (isTable && count < index * KEYS) return "records are lost";
  assert.equal(count, index * KEYS, `applied ${index}, but ${count} records`);
  for (let n = isTable ? Infinity : Math.max(1, index - 6); n <= index; n++) {
    const value = backend.get(buckets.lease, Buffer.from(`k${n % 7}-3`));
    assert.equal(value?.[0], n);
  }
  return index;
}

/** Opens a corrupted copy. It must either be exactly at a checkpoint or fail with a typed error. */
async function openAndVerify(directory: string, isTable: boolean): Promise<number | string> {
  let backend: Backend | undefined;
  try {
    backend = await open(directory);
    return await verify(backend, isTable);
  } catch (error) {
    assert.ok(error instanceof Error);
    assert.match(error.name, /^(CorruptionError|EngineError)$/, error.stack);
    return error.name;
  } finally {
    await backend?.close();
  }
}

async function runCorruptionTrials(
  compact: boolean,
  suffix: RegExp,
  corrupt: (bytes: Buffer, trial: number) => void,
): Promise<(number | string)[]> {
  const root = await mkdtemp(join(tmpdir(), "kvorum-corruption-"));
  const outcomes: (number | string)[] = [];
  await fill(join(root, "good"), compact);
  for (let trial = 0; trial < TRIALS; trial++) {
    const copy = join(root, `copy${trial}`);
    await cp(join(root, "good"), copy, { recursive: true });
    const name = (await readdir(copy)).find((item) => suffix.test(item))!;
    const bytes = await readFile(join(copy, name));
    corrupt(bytes, trial);
    await writeFile(join(copy, name), bytes);
    outcomes.push(await openAndVerify(copy, compact));
  }
  await rm(root, { recursive: true });
  return outcomes;
}

test("a page lost from the engine's log never causes a gap in the loaded data", async () => {
  const outcomes = await runCorruptionTrials(false, /\.log$/, (bytes, trial) => {
    const pages = Math.floor(bytes.length / 4096);
    const page = Math.floor((trial * pages) / TRIALS);
    bytes.fill(0, page * 4096, (page + 1) * 4096);
  });
  assert.ok(outcomes.includes("CorruptionError"), outcomes.join(" "));
});

test("a bit flip in the engine's log never causes a gap in the loaded data", async () => {
  const prng = new Prng(3);
  const outcomes = await runCorruptionTrials(false, /\.log$/, (bytes) => {
    bytes[prng.nextInt(bytes.length)]! ^= 1 << prng.nextInt(8);
  });
  assert.ok(outcomes.includes("CorruptionError"), outcomes.join(" "));
});

test("a bit flip in a table is never returned as data", async () => {
  const prng = new Prng(4);
  const outcomes = await runCorruptionTrials(true, /\.ldb$/, (bytes) => {
    bytes[prng.nextInt(bytes.length)]! ^= 1 << prng.nextInt(8);
  });
  assert.ok(outcomes.includes("records are lost"), outcomes.join(" "));
});
