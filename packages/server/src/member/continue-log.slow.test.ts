import assert from "node:assert/strict";
import { test } from "node:test";
import type { Entry } from "../consensus/raft/messages.ts";
import { LogHash } from "../store/state/log-hash.ts";
import { recordSourceMembers } from "../store/state/source-cluster.ts";
import type { Bucket } from "../store/storage/buckets.ts";
import { checkStoreNotStale } from "./continue-log.ts";

/** Each word is an entry: its term, and then its data. */
function parseLog(text: string): Entry[] {
  return text.split(" ").map((word, i) => {
    return {
      index: i + 1,
      term: Number(word[0]),
      type: "EntryNormal",
      data: Buffer.from(word.slice(1)),
    };
  });
}

interface Variation {
  readonly commit?: number;
  readonly released?: number;
  readonly restartsAt?: number;
  readonly isRestored?: boolean;
  readonly isAlone?: boolean;
  /** By default, that of the released entries. */
  readonly checkpoint?: number;
}

function check(
  stored: string,
  logged: string,
  { commit, released = 0, restartsAt, isRestored, isAlone, checkpoint = released }: Variation = {},
): void {
  const records = new Map<string, Uint8Array>();
  const toName = (bucket: Bucket, key: Uint8Array) => `${bucket} ${Buffer.from(key).toString()}`;
  const backend = {
    get: (bucket: Bucket, key: Uint8Array) => records.get(toName(bucket, key)),
    put: (bucket: Bucket, key: Uint8Array, value: Uint8Array) =>
      void records.set(toName(bucket, key), value),
  };
  const [applied, entries, hash] = [parseLog(stored), parseLog(logged), new LogHash()];
  for (const entry of applied) {
    if (entry.index === restartsAt) hash.restart(entry.index);
    hash.append(entry);
  }
  hash.save(backend);
  if (isRestored === true) recordSourceMembers(backend, []);
  const previous = entries[released - 1] ?? { index: 0, term: 0 };
  const content = {
    metadata: { clusterId: 1n, nodeId: 1n },
    hardState: { term: 9, vote: 0n, commit: commit ?? entries.length },
    previous,
    checkpoint: entries[checkpoint - 1] ?? { index: 0, term: 0 },
    entries: entries.slice(released),
  };
  const store = { backend, dataDirectory: "/data", directory: "/data/member/store" };
  const cluster = { members: () => (isAlone === true ? [{ id: 1n }] : [{ id: 1n }, { id: 2n }]) };
  checkStoreNotStale({ applied: applied.at(-1)!, cluster }, content, {
    store,
    walDirectory: "/wal",
  });
}

const HISTORY = "1a 2 2b 2c 2d 3 3e 3f";

test("any two prefixes of one history match, wherever the hash has restarted", () => {
  const words = HISTORY.split(" ");
  const prefix = (length: number) => words.slice(0, length).join(" ");
  for (let applied = 1; applied <= words.length; applied++) {
    for (let logged = 1; logged <= words.length; logged++) {
      for (let released = 0; released <= Math.min(applied, logged); released++) {
        for (let restartsAt = 0; restartsAt <= applied; restartsAt++) {
          assert.doesNotThrow(() =>
            check(prefix(applied), prefix(logged), { released, restartsAt }),
          );
        }
      }
    }
  }
});

test("a member without peers has lost entries if its log ends before its store", () => {
  assert.doesNotThrow(() => check(HISTORY, HISTORY, { isAlone: true }));
  assert.throws(() => check(HISTORY, "1a 2 2b", { isAlone: true }), /\/wal: corrupt at entry 4: /);
});

test("a log that begins after the store has lost a segment", () => {
  const variation = { released: 5, checkpoint: 2 };
  assert.throws(() => check("1a 2 2b", HISTORY, variation), /\/wal: corrupt at entry 4: /);
});

test("uncommitted entries that a Raft snapshot has replaced are no conflict", () => {
  assert.doesNotThrow(() => check(HISTORY, "1a 2 2b 2c 2d 2x 2y 2z 2w", { commit: 5 }));
});

for (const [name, stored, logged, variation] of [
  ["the same terms, and a longer log", "1a 2 2x 2y", HISTORY, {}],
  ["the same terms, and a shorter log", HISTORY, "1a 2 2x 2y", {}],
  ["a commit index that was not synced", "1a 2 2b 2y", HISTORY, { commit: 1 }],
  ["a rescued store and the old side's log", HISTORY, "1a 2 2b 2c 2d 2x 2y 2z", { released: 7 }],
  ["a restored store and the original log", "1a", HISTORY, { isRestored: true }],
] as const) {
  test(`different histories are refused: ${name}`, () => {
    assert.throws(() => check(stored, logged, variation), /\(\/wal\) .* hold different histories/);
  });
}
