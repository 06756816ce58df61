import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue } from "@kvorum/proto";
import * as fc from "fast-check";
import { encodeLease } from "../../lease/lease-record.ts";
import type { Lease } from "../../lease/lease.ts";
import { encodeRevision } from "../../mvcc/revision.ts";
import { memoryBucket } from "../bolt/bucket-source.ts";
import { buildImage, bytesSource } from "../testing/images.ts";
import { compareWithBaseline, readBaseline } from "./compare-ancestry.ts";

type Step = readonly [
  "put" | "delete" | "compact" | "other entry" | "restore" | "add user" | "add role" | "use lease",
  string?,
];

/** Replays the steps as etcd would, and returns its file. */
function replay(steps: readonly Step[]): Promise<Buffer> {
  let records: KeyValue[] = [];
  let [revision, index, compacted] = [1, 4, 0];
  const users = [];
  const roles = [];
  const leases = [];
  const lastOf = (key: Uint8Array) =>
    records.findLast((record) => Buffer.compare(record.key, key) === 0);
  for (const [kind, name = ""] of steps) {
    const key = Buffer.from(name);
    const { version = 0, createRevision = 0 } = lastOf(key) ?? {};
    index = kind === "restore" ? 4 : index + 1;
    if (kind === "put") {
      const modRevision = ++revision;
      records.push(
        KeyValue.create({
          key,
          modRevision,
          createRevision: createRevision || modRevision,
          version: version + 1,
          lease: BigInt(leases.length),
        }),
      );
    } else if (kind === "delete" && version > 0) {
      records.push(KeyValue.create({ key, modRevision: ++revision }));
    } else if (kind === "compact") {
      records = records.filter((record) => record.version > 0 && record === lastOf(record.key));
      compacted = revision;
    } else if (kind === "add user") {
      users.push({ key: Buffer.from("root"), value: Buffer.from(`$2a$10$${name}`) });
    } else if (kind === "add role") {
      roles.push({ key, value: key });
    } else if (kind === "use lease") {
      leases.push({
        key,
        value: encodeLease({ id: 1n, ttlSeconds: Number(name), remainingTtlSeconds: 0 } as Lease),
      });
    }
  }
  const uint64 = (value: number) => encodeRevision(value, 0).subarray(0, 8);
  return buildImage([
    memoryBucket("authRoles", roles),
    memoryBucket("authUsers", users),
    memoryBucket(
      "key",
      records.map((record) => ({
        key: encodeRevision(record.modRevision, 0),
        value: KeyValue.encode(record),
      })),
    ),
    memoryBucket("lease", leases),
    memoryBucket("meta", [
      { key: Buffer.from("consistent_index"), value: uint64(index) },
      { key: Buffer.from("finishedCompactRev"), value: encodeRevision(compacted, 0) },
      { key: Buffer.from("term"), value: uint64(2) },
    ]),
  ]);
}

async function compare(earlier: readonly Step[], later: readonly Step[], keysMax = 100) {
  const options = { isEtcd: true, isSameMember: true, elapsedMs: 60_000, keysMax };
  const baseline = await readBaseline(bytesSource("earlier", await replay(earlier)), options);
  return compareWithBaseline(baseline, bytesSource("later", await replay(later)), options);
}

const stepsOf = (...kinds: Step[0][]): fc.Arbitrary<Step[]> =>
  fc.array(fc.tuple(fc.constantFrom(...kinds), fc.constantFrom(..."abcdefgh".split(""))), {
    maxLength: 30,
    size: "max",
  });
const anySteps = stepsOf("put", "put", "put", "delete", "compact", "other entry");
const puts = (key: string, count = 1): Step[] => Array<Step>(count).fill(["put", key]);
const COMPACT: Step = ["compact"];

test("a cluster never contradicts its past, and proves it with one key that was not deleted", () =>
  fc.assert(
    fc.property(
      anySteps,
      anySteps,
      fc.nat(2),
      fc.constantFrom(4, 100),
      async (past, future, overwrites, keysMax) => {
        assert.notEqual(await compare(past, [...past, ...future], keysMax), "diverged");
        const earlier = [...puts("permanent"), ...past];
        const later = [...earlier, ...puts("permanent", overwrites), ...future];
        assert.equal(await compare(earlier, later, keysMax), "ancestor");
      },
    ),
  ));

test("an emptied cluster is told apart although it repeats the bootstrap", () =>
  fc.assert(
    fc.property(
      anySteps,
      anySteps,
      stepsOf("put", "delete", "other entry"),
      async (bootstrap, future, uncompacted) => {
        const lost = [...bootstrap, ...puts("precious")];
        assert.equal(await compare(lost, [...bootstrap, ...uncompacted]), "diverged");
        assert.equal(await compare(lost, [...bootstrap, ...puts("new", 2), ...future]), "diverged");
      },
    ),
  ));

test("a cluster that was restored from an older file is told apart by its restarted log", () =>
  fc.assert(
    fc.property(anySteps, stepsOf("put"), async (past, future) => {
      const older = [...puts("permanent", 5), ...past];
      assert.equal(
        await compare([...older, ...puts("precious")], [...older, ["restore"], ...future, COMPACT]),
        "diverged",
      );
    }),
  ));

test("without a shared key, only a password's salt or an empty file decides", async () => {
  const future = [["delete", "a"], ...puts("b"), COMPACT] as const;
  const user = ["add user", "salt"] as const;
  assert.equal(await compare([], []), "expendable");
  assert.equal(await compare(puts("a"), [...puts("a"), ...future]), "unproven");
  assert.equal(await compare([user, ...puts("a")], [user, ...puts("a"), ...future]), "ancestor");
  assert.equal(await compare([user], [["add user", "another salt"]]), "diverged");
});

test("a file is expendable only without long leases, deleted keys and roles of its own", async () => {
  const emptied = [...puts("new", 9), ["delete", "new"], COMPACT] as const;
  const deleted = [...puts("a"), ["delete", "a"]] as const;
  assert.equal(await compare([["use lease", "60"], ...puts("a")], emptied), "expendable");
  assert.equal(await compare([["use lease", "61"], ...puts("a")], emptied), "unproven");
  assert.equal(await compare([["add role", "reader"]], emptied), "unproven");
  assert.equal(await compare(deleted, emptied), "unproven");
  assert.equal(await compare(deleted, deleted), "ancestor");
});
