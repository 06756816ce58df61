import assert from "node:assert/strict";
import { test } from "node:test";
import { ClusterMemberAttrSetRequest } from "@kvorum/proto";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { Reply } from "../../base/lib/reply.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { ReleaseTracker, type ReleaseTrackerOptions } from "./release-tracker.ts";
import { rulesFor } from "../../features/migration/testing/rules-for.ts";

function createMember(id: bigint, clientURLs: string[], release?: string): ClusterMember {
  const fields = { id, name: `m${id}`, peerURLs: [], clientURLs, isLearner: false };
  return release === undefined ? fields : { ...fields, release };
}

/** The releases as seen by member 1. `reported` holds the releases that connected peers report. */
function createTracker(
  members: readonly ClusterMember[],
  reported: ReadonlyMap<bigint, string>,
  reply: () => Reply<undefined> = () => new Reply(),
  isMigrating = false,
) {
  const published: ClusterMemberAttrSetRequest[] = [];
  const releases = new ReleaseTracker({
    memberId: 1n,
    state: {
      cluster: { members: () => members },
    } as unknown as ReleaseTrackerOptions["state"],
    transport: { build: (id) => (reported.has(id) ? { release: reported.get(id) } : undefined) },
    proposals: {
      submit: (_kind, message) => {
        published.push(message as ClusterMemberAttrSetRequest);
        return reply();
      },
    },
    rules: rulesFor({ cluster: { isMigrating } }),
    hasLeader: () => true,
    log: silentLog,
  });
  return { releases, published };
}

test("a member that is down has its published release, or the first release by default", () => {
  const members = [
    createMember(1n, ["http://m1"]),
    createMember(2n, ["http://m2"], KVORUM_VERSION),
    createMember(3n, ["http://m3"]),
    createMember(4n, ["http://m4"], KVORUM_VERSION),
    createMember(5n, []),
  ];
  const { releases } = createTracker(members, new Map([[4n, "0.1.7"]]));
  assert.deepEqual(
    releases.list().map(({ name, release }) => [name, release]),
    [
      ["m2", KVORUM_VERSION],
      ["m3", "0.1.0"],
      ["m4", "0.1.7"],
    ],
  );
  assert.equal(releases.lowestRelease, "0.1.0");
});

test("a peer's reported release is published if it differs from the log, one proposal at a time", () => {
  const members = [
    createMember(1n, ["http://m1"]),
    createMember(2n, ["http://m2"], KVORUM_VERSION),
    createMember(3n, ["http://m3"]),
    createMember(4n, ["http://m4"]),
    createMember(5n, []),
  ];
  const reported = [2n, 3n, 5n].map((id) => [id, KVORUM_VERSION] as const);
  const { releases, published } = createTracker(members, new Map([...reported, [4n, "0.1.0"]]));
  releases.tick(0);
  releases.tick(1);
  assert.deepEqual(published, [
    ClusterMemberAttrSetRequest.create({ memberID: 3n, release: KVORUM_VERSION }),
  ]);
});

test("a failed publication is retried after one second", async () => {
  const members = [createMember(1n, ["http://m1"]), createMember(2n, ["http://m2"])];
  const reported = new Map([[2n, KVORUM_VERSION]]);
  const reject = () => Reply.rejected<undefined>(new Error("too many requests"));
  const { releases, published } = createTracker(members, reported, reject);
  const counts: number[] = [];
  for (const nowMs of [0, 100, 999, 1000]) {
    releases.tick(nowMs);
    await new Promise((resolve) => setImmediate(resolve));
    counts.push(published.length);
  }
  assert.deepEqual(counts, [1, 1, 1, 2]);
});

test("no peer's release is published during a migration, because etcd crashes on that entry", () => {
  const members = [createMember(1n, ["http://m1"]), createMember(2n, ["http://m2"])];
  const { releases, published } = createTracker(
    members,
    new Map([[2n, KVORUM_VERSION]]),
    undefined,
    true,
  );
  releases.tick(0);
  assert.deepEqual(published, []);
});
