/**
 * Creates nodes whose names are 20-digit sequence numbers in creation order. The number is the revision that the change
 * is expected to get. If the directory already holds that number or a higher one, as data from another cluster can, it
 * is the highest number plus one.
 */
import { type Compare, compare, type KeyRange, keyRange } from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../../base/lib/bytes.ts";
import type { SetOptions } from "../tree.ts";
import type { Change, SetContext } from "./change.ts";
import { markerKey, directoryPrefixes } from "./paths.ts";
import { setNode } from "./set-node.ts";
import type { Snapshot } from "./snapshot.ts";

const DIGITS = 20;
const NUMBER = new RegExp(`^\\d{${DIGITS}}(?=/|$)`);
/** Sorts after every safe JavaScript integer that is zero-padded to `DIGITS` digits. */
const UPPER_BOUND = "00001";
/** The number of keys to scan for a sequence number, because keys with other names may sort among the numbered ones. */
const SCAN_KEYS_MAX = 16;

export async function createInOrder(
  path: string,
  options: Pick<SetOptions, "value" | "dir" | "ttl">,
  request: SetContext,
  numbers: SequenceNumbers,
): Promise<Change> {
  const { snapshot } = request;
  await snapshot.read(keyToBytes(markerKey(path)));
  const number = numbers.allocate(path, await nextNumber(path, snapshot));
  const node = { ...options, prevExist: false, refresh: false };
  const change = await setNode(`${path}/${formatSequenceNumber(number)}`, node, request);
  return {
    ...change,
    guards: [...change.guards, ...(await lastNumberGuards(path, number, snapshot))],
  };
}

function formatSequenceNumber(number: number): string {
  return String(number).padStart(DIGITS, "0");
}

async function nextNumber(path: string, snapshot: Snapshot): Promise<number> {
  const expected = snapshot.revision + 1;
  let last = await findFirstNumber(path, expected, snapshot);
  if (last === undefined) return expected;
  for (let end = Number.MAX_SAFE_INTEGER; last < end;) {
    const middle = last + Math.ceil((end - last) / 2);
    const found = await findFirstNumber(path, middle, snapshot);
    if (found === undefined) end = middle - 1;
    else last = found;
  }
  return last + 1;
}

/** Returns the lowest number in the directory that is at least `from`. */
async function findFirstNumber(
  path: string,
  from: number,
  snapshot: Snapshot,
): Promise<number | undefined> {
  const found: number[] = [];
  for (const prefix of directoryPrefixes(path)) {
    const { kvs = [] } = (await snapshot.read(numberRangeFrom(prefix, from), SCAN_KEYS_MAX)) ?? {};
    const names = kvs.map(({ key }) => NUMBER.exec(bytesToKey(key).slice(prefix.length))?.[0]);
    const first = names.find((name) => name !== undefined);
    if (first !== undefined) found.push(Number(first));
  }
  return found.length === 0 ? undefined : Math.min(...found);
}

function numberRangeFrom(prefix: string, from: number): KeyRange {
  return keyRange(
    keyToBytes(prefix + formatSequenceNumber(from)),
    keyToBytes(prefix + UPPER_BOUND),
  );
}

/** Returns guards that hold as long as no other writer has created this number or a higher one. */
async function lastNumberGuards(
  path: string,
  number: number,
  snapshot: Snapshot,
): Promise<Compare[]> {
  const guards: Compare[] = [];
  for (const prefix of directoryPrefixes(path)) {
    const numbers = numberRangeFrom(prefix, number);
    if ((await snapshot.read(numbers, 1)) === undefined) continue;
    guards.push(compare(numbers, "createRevision", "<", snapshot.revision + 1));
  }
  return guards;
}

/**
 * Tracks, per directory, the sequence numbers that this member's in-flight requests are about to use. Without it,
 * concurrent requests would see the same last node and pick the same number, and all but one would have to retry. It is
 * only an optimization: other members can still race, so each transaction verifies that its number is the highest.
 */
interface Directory {
  requests: number;
  last: number;
}

export class SequenceNumbers {
  readonly #directories = new Map<string, Directory>();

  /** Runs a request that may allocate numbers in the directory. */
  async withDirectory<T>(path: string, request: () => Promise<T>): Promise<T> {
    const directory = this.#directories.getOrInsert(path, { requests: 0, last: 0 });
    directory.requests++;
    try {
      return await request();
    } finally {
      directory.requests--;
      if (directory.requests === 0) this.#directories.delete(path);
    }
  }

  /** Returns the first number at or above `lowest` that no concurrent request has taken. */
  allocate(path: string, lowest: number): number {
    const directory = this.#directories.get(path);
    if (directory === undefined) return lowest;
    const isAlone = directory.requests === 1;
    directory.last = isAlone ? lowest : Math.max(lowest, directory.last + 1);
    return directory.last;
  }
}
