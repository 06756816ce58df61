import assert from "node:assert/strict";
import { test } from "node:test";
import { computeMemberId, type ClusterMember } from "../../store/membership/member.ts";
import {
  bootstrap,
  type BootstrapOptions,
  type RemoteMembership,
  StartError,
} from "./bootstrap.ts";

const cluster = ["a", "b", "c"].map((name) => ({ name, peerURLs: [`http://${name}:2380`] }));

function options(overrides: Partial<BootstrapOptions>): BootstrapOptions {
  return {
    name: "a",
    advertisePeerURLs: ["http://a:2380"],
    initialCluster: cluster,
    initialClusterState: "new",
    initialClusterToken: "token",
    fetchMembership: () => Promise.resolve(undefined),
    ...overrides,
  };
}

function createMember(name: string, clientURLs: string[] = []): ClusterMember {
  const peerURLs = [`http://${name}:2380`];
  return { id: computeMemberId(peerURLs, "token"), name, peerURLs, clientURLs, isLearner: false };
}

/** Returns a `fetchMembership` stub that responds only at `urls`. */
function stubFetchMembership(
  members: ClusterMember[],
  urls: readonly string[],
): BootstrapOptions["fetchMembership"] {
  const response: RemoteMembership = { clusterId: 7n, members };
  return (url) => Promise.resolve(urls.includes(url) ? response : undefined);
}

const assertRejects = (overrides: Partial<BootstrapOptions>, message: RegExp): Promise<void> =>
  assert.rejects(bootstrap(options(overrides)), (error) => {
    assert.ok(error instanceof StartError);
    assert.match(error.message, message);
    return true;
  });

test("every member of a new cluster computes the same log and IDs", async () => {
  const all = await Promise.all(
    cluster.map(({ name, peerURLs }) => bootstrap(options({ name, advertisePeerURLs: peerURLs }))),
  );
  const [first, ...others] = all;
  for (const other of others) {
    assert.deepEqual(other.entries, first!.entries);
    assert.equal(other.clusterId, first!.clusterId);
  }
  assert.equal(new Set(all.map(({ memberId }) => memberId)).size, 3);
  assert.deepEqual(
    first!.entries.map(({ index }) => index),
    [1, 2, 3],
  );
  assert.deepEqual(first!.hardState, { term: 1, vote: 0n, commit: 3 });
});

test("a member that lost its disk does not bootstrap its cluster again", async () => {
  const started = createMember("a", ["http://a:2379"]);
  await assertRejects(
    { fetchMembership: stubFetchMembership([started], ["http://c:2380"]) },
    /has already been bootstrapped/,
  );
  const neverStarted = stubFetchMembership([createMember("a")], ["http://c:2380"]);
  await bootstrap(options({ fetchMembership: neverStarted }));
});

test("an empty member does not bootstrap a new cluster next to its restored peers", async () => {
  const fetchMembership = stubFetchMembership(
    cluster.map(({ name }) => createMember(name)),
    ["http://c:2380"],
  );
  await assertRejects(
    { fetchMembership },
    /restored from a snapshot.*--initial-cluster-state=existing/,
  );
});

test("a member that was added to a running cluster does not bootstrap a new one", async () => {
  const added = { ...createMember("a"), id: 99n, name: "" };
  const members = [
    added,
    createMember("b", ["http://b:2379"]),
    createMember("c", ["http://c:2379"]),
  ];
  const fetchMembership = stubFetchMembership(members, ["http://c:2380"]);
  await assertRejects(
    { fetchMembership },
    /already running \(b, c\).*--initial-cluster-state=existing/,
  );
  // A peer may still belong to an old cluster that is being replaced member by member. That does not block the
  // bootstrap.
  const oldCluster = stubFetchMembership(
    [{ ...added, clientURLs: ["http://a:2379"] }],
    ["http://c:2380"],
  );
  await bootstrap(options({ fetchMembership: oldCluster }));
});

test("a member that lost its data cannot join under its old ID", async () => {
  const started = ["a", "b", "c"].map((name) => createMember(name, [`http://${name}:2379`]));
  const fetchMembership = stubFetchMembership(started, ["http://c:2380"]);
  const joining = { initialClusterState: "existing", fetchMembership } as const;
  await assertRejects(
    { ...joining, dataDirectory: "/data/a" },
    /has lost its data.*\(\/data\/a\) is empty.*member remove \w+" and "kvorumctl member add a --peer-urls=http:\/\/a:2380"/,
  );
  await bootstrap(options(joining), { hasLog: true });
});

test("a joining member takes its IDs from the responding peer if their member lists agree", async () => {
  const members = ["a", "b", "c"].map((name) => createMember(name));
  const fetchMembership = stubFetchMembership(members, ["http://c:2380"]);
  const joined = await bootstrap(options({ initialClusterState: "existing", fetchMembership }));
  assert.equal(joined.memberId, members[0]!.id);
  assert.equal(joined.clusterId, 7n);
  assert.deepEqual(joined.entries, []);
  assert.deepEqual(
    joined.remotes.map(({ name }) => name),
    ["b", "c"],
  );
});

test("peer URLs match if they resolve to the same address", async () => {
  const resolveUrl = (url: string): Promise<string> =>
    Promise.resolve(url.replace("10.0.0.1", "a").replace("10.0.0.2", "b"));
  const byAddress = { advertisePeerURLs: ["http://10.0.0.1:2380"], resolveUrl };
  const state = await bootstrap(options(byAddress));
  assert.deepEqual(state, await bootstrap(options({})));

  const members = [
    createMember("a"),
    { ...createMember("b"), peerURLs: ["http://10.0.0.2:2380"] },
    createMember("c"),
  ];
  const fetchMembership = stubFetchMembership(members, ["http://c:2380"]);
  const joining = { ...byAddress, initialClusterState: "existing", fetchMembership } as const;
  assert.equal((await bootstrap(options(joining))).memberId, members[0]!.id);
  await assertRejects(
    { ...byAddress, advertisePeerURLs: ["http://10.0.0.2:2380"] },
    /--initial-cluster has a=http:\/\/a:2380 but missing from/,
  );
});

test("contradictory settings are rejected", async () => {
  const existing = { initialClusterState: "existing" } as const;
  await assertRejects({ name: "x" }, /couldn't find local name "x"/);
  await assertRejects(
    { initialCluster: [...cluster, { ...cluster[0]!, name: "d" }] },
    /duplicate url/,
  );
  await assertRejects(
    { initialCluster: [...cluster, { name: "d", peerURLs: ["http://A:02380"] }] },
    /duplicate url/,
  );
  await assertRejects(
    { advertisePeerURLs: ["http://z:1"] },
    /missing from --initial-advertise-peer-urls/,
  );
  await assertRejects(
    { advertisePeerURLs: ["http://a:2380", "http://z:1"] },
    /missing from --initial-cluster/,
  );
  await assertRejects(existing, /cannot fetch cluster info/);
  await assertRejects({ ...existing, initialCluster: [cluster[0]!] }, /"kvorum init"/);
  const two = stubFetchMembership([createMember("a"), createMember("b")], ["http://b:2380"]);
  await assertRejects({ ...existing, fetchMembership: two }, /member count is unequal/);
  const other = stubFetchMembership(
    [createMember("a"), createMember("b"), createMember("z")],
    ["http://b:2380"],
  );
  await assertRejects(
    { ...existing, fetchMembership: other },
    /no match found for existing member/,
  );
});
