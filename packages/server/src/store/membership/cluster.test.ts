import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import type { Backend } from "../storage/backend.ts";
import { MemoryEngines } from "../storage/testing/memory-engine.ts";
import { openBackend } from "../storage/open-backend.ts";
import { Cluster, type MemberChangeKind } from "./cluster.ts";
import { decodeMemberChange, encodeMemberChange, type MemberChange } from "./member-change.ts";
import { decodeMember, decodeMembers, encodeMember } from "./member-codec.ts";
import { computeClusterId, computeMemberId, formatId, type ClusterMember } from "./member.ts";

async function emptyBackend(): Promise<Backend> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await fs.mkdir("store", 0o700);
  return openBackend(await new MemoryEngines(fs).open("store"));
}

function createMember(id: bigint, isLearner = false): ClusterMember {
  return { id, name: "", peerURLs: [`http://m${id}:2380`], clientURLs: [], isLearner };
}

function change(member: ClusterMember, isPromote = false): MemberChange {
  return { requestId: 1n, isPromote, member };
}

const hasStatus = (status: (typeof EtcdErrors)[keyof typeof EtcdErrors]) => (error: unknown) =>
  error instanceof EtcdError && error.is(status);

const LEARNERS_MAX = 1;

async function setUp(): Promise<{ cluster: Cluster; backend: Backend }> {
  const backend = await emptyBackend();
  const cluster = await Cluster.load(backend);
  for (const id of [2n, 1n, 0xffffffffffffffffn]) cluster.apply("add", change(createMember(id)));
  return { cluster, backend };
}

test("invalid changes are rejected", async () => {
  const { cluster } = await setUp();
  const assertRejected = (
    kind: MemberChangeKind,
    requested: MemberChange,
    matches: (error: unknown) => boolean,
  ) => assert.throws(() => cluster.validate(kind, requested, LEARNERS_MAX), matches);
  assertRejected("add", change(createMember(2n)), hasStatus(EtcdErrors.memberExists));
  assertRejected(
    "add",
    change({ ...createMember(3n), peerURLs: ["http://m1:2380"] }),
    hasStatus(EtcdErrors.peerUrlExists),
  );
  assertRejected(
    "update",
    change({ ...createMember(2n), peerURLs: ["http://m1:2380"] }),
    hasStatus(EtcdErrors.peerUrlExists),
  );
  cluster.validate("update", change(createMember(2n)), LEARNERS_MAX);
  assertRejected("remove", change(createMember(3n)), hasStatus(EtcdErrors.memberNotFound));
  assertRejected("update", change(createMember(3n)), hasStatus(EtcdErrors.memberNotFound));
  assertRejected("add", change(createMember(3n), true), hasStatus(EtcdErrors.memberNotFound));
  assertRejected("add", change(createMember(2n), true), hasStatus(EtcdErrors.memberNotLearner));
  cluster.apply("add", change(createMember(3n, true)));
  assertRejected("add", change(createMember(4n, true)), hasStatus(EtcdErrors.tooManyLearners));
  cluster.validate("add", change(createMember(3n, true), true), LEARNERS_MAX);
  cluster.apply("remove", change(createMember(3n)));
  assertRejected("add", change(createMember(3n)), hasStatus(EtcdErrors.memberNotFound));
});

test("read replicas do not count as learners, and keep their role until they are promoted", async () => {
  const { cluster, backend } = await setUp();
  const replica = (id: bigint): ClusterMember => ({
    ...createMember(id, true),
    isReadReplica: true,
  });
  for (const member of [replica(3n), createMember(4n, true), replica(5n)]) {
    cluster.validate("add", change(member), LEARNERS_MAX);
    cluster.apply("add", change(member));
  }
  cluster.setAttributes(3n, { name: "three" });
  cluster.apply("update", change({ ...createMember(3n), peerURLs: ["http://new:2380"] }));
  cluster.apply("add", change(createMember(5n), true));
  await backend.checkpoint(() => ({ index: 1, term: 1, confState: Buffer.alloc(0) }));
  const loaded = await Cluster.load(backend);
  assert.deepEqual(loaded.member(3n), {
    ...replica(3n),
    name: "three",
    peerURLs: ["http://new:2380"],
  });
  assert.deepEqual(loaded.member(5n), createMember(5n));
  assert.deepEqual(loaded.neededCapabilities, ["read-replicas"]);
  assert.equal(loaded.neededRelease, "0.4.0");
});

test("changes, names, removed IDs and the version survive a restart", async () => {
  const { cluster, backend } = await setUp();
  cluster.apply("add", change(createMember(5n, true)));
  const five = { name: "five", clientURLs: ["http://five:2379"], release: "0.2.0" };
  cluster.setAttributes(5n, five);
  cluster.setAttributes(99n, { name: "nobody", clientURLs: [] });
  cluster.setAttributes(2n, { release: "0.3.0", capabilities: ["backup"] });
  cluster.apply("add", change({ ...createMember(5n), name: "not this" }, true));
  cluster.apply(
    "update",
    change({ ...createMember(2n), name: "nor this", peerURLs: ["http://b:1"] }),
  );
  cluster.apply("remove", change(createMember(1n)));
  cluster.setVersion("3.7.0");
  await backend.checkpoint(() => ({ index: 1, term: 1, confState: Buffer.alloc(0) }));
  const reloaded = await Cluster.load(backend);
  assert.deepEqual(reloaded.members(), cluster.members());
  assert.deepEqual(reloaded.member(5n), { ...createMember(5n), ...five });
  assert.equal(reloaded.member(2n)?.release, "0.3.0");
  assert.deepEqual(reloaded.member(2n)?.capabilities, ["backup"]);
  reloaded.setAttributes(5n, { name: "five" });
  assert.equal(reloaded.member(5n)?.release, undefined);
  assert.deepEqual(reloaded.member(2n)?.peerURLs, ["http://b:1"]);
  assert.equal(reloaded.member(2n)?.name, "");
  assert.deepEqual(
    [reloaded.isRemoved(1n), reloaded.isRemoved(2n), reloaded.version],
    [true, false, "3.7.0"],
  );
  await backend.close();
});

test("records preserve IDs too large for a double, whatever the names contain", () => {
  const tricky: ClusterMember = {
    id: 0xfffffffffffffffdn,
    name: 'a"},{"id":12,"name":"',
    peerURLs: ["http://x:1", 'http://"id":7'],
    clientURLs: ["http://c"],
    isLearner: true,
  };
  assert.deepEqual(decodeMember(encodeMember(tricky)), tricky);
  assert.deepEqual(decodeMembers(`[${encodeMember(tricky)},${encodeMember(createMember(1n))}]`), [
    tricky,
    createMember(1n),
  ]);
  const promoted = change(tricky, true);
  assert.deepEqual(decodeMemberChange(encodeMemberChange(promoted)), promoted);
  for (const text of ["", "null", "[]", "{}", '{"id":"x"}', "{"]) {
    assert.throws(() => decodeMember(text), SyntaxError, text);
  }
  assert.throws(() => decodeMembers("{}"), SyntaxError);
  assert.throws(() => decodeMemberChange(Buffer.from("1,2,{}")), SyntaxError);
});

test("IDs match etcd's", () => {
  // The values that etcd 3.7.1 prints for this cluster.
  const id = computeMemberId(["http://localhost:2380"], "etcd-cluster");
  assert.equal(formatId(id), "8e9e05c52164694d");
  assert.equal(formatId(computeClusterId([id])), "cdf818194e3a8c32");
  assert.notEqual(computeMemberId(["http://a"], "", 1), computeMemberId(["http://a"], "", 2));
});
