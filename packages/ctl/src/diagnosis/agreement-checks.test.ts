import assert from "node:assert/strict";
import { test } from "node:test";
import {
  ClientBlock,
  Member,
  type MemberDetails,
  SECURITY_DEFAULTS,
  type SecurityDetails,
} from "@kvorum/proto";
import { unstyled } from "../io/style.ts";
import { CHECKS, isHealthy, listUnsafe, QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import { diagnosisLines } from "./format-findings.ts";
import { withNotes } from "./notes.ts";
import type { MemberState } from "./observations.ts";
import {
  cluster,
  deepObservations,
  down,
  member,
  memberStatus,
  metrics,
} from "./testing/observations.ts";

const quick = (...members: MemberState[]) => diagnose(cluster(members), QUICK_CHECKS);
const unsafe = (...members: MemberState[]): string => listUnsafe(quick(...members)).join("\n");

const entry = (id: number, isLearner = false): Member =>
  Member.create({ ID: BigInt(id), peerURLs: [`http://h${id}`], isLearner });
const ALL = [entry(1), entry(2), entry(3)];

function kvorum(id: number, about: Partial<MemberDetails> = {}, list = ALL): MemberState {
  return member(id, { about: { ...member(id).about!, ...about }, memberList: { value: list } });
}

const secured = (id: number, security: SecurityDetails = {}): MemberState =>
  kvorum(id, { security });

function etcd(id: number, flags: Record<string, string>): MemberState {
  const deep = deepObservations({ settings: { value: new Map(Object.entries(flags)) } });
  return member(id, { about: undefined, clientUrls: [`https://h${id}`], deep });
}

test("member lists must agree on the members and their votes, in any order", () => {
  assert.equal(unsafe(kvorum(1), kvorum(2), kvorum(3, {}, ALL.toReversed())), "");
  assert.match(
    unsafe(kvorum(1), kvorum(2), kvorum(3, {}, [entry(3)])),
    /voter 1 at http:..h1 is listed only by m1, m2/,
  );
  const demoted = [entry(1), entry(2, true), entry(3)];
  assert.match(unsafe(kvorum(1), kvorum(2), kvorum(3, {}, demoted)), /learner 2 .* only by m3/);
});

test("while members disagree, no step gives up a member", () => {
  for (const autoJoin of [false, true]) {
    const { findings } = quick(
      kvorum(1, { autoJoin }),
      down(2),
      kvorum(3, { autoJoin }, [entry(3)]),
    );
    const steps = findings.flatMap(({ next }) => next).join();
    assert.match(steps, /kvorumctl diff m1.db m3.db/);
    assert.doesNotMatch(steps, /replace|remove|rejoins/);
  }
});

test("a member that lists only itself is unsafe if others count on it", () => {
  const unlistedPeers = [{ id: "2", peerURL: "http://h2" }];
  assert.match(unsafe(kvorum(1, { unlistedPeers }, [entry(1)])), /may have split: 2 at http:..h2$/);
  assert.equal(unsafe(kvorum(1, { unlistedPeers }), kvorum(2), kvorum(3)), "");
});

test("two leaders are unsafe, but are not called split brain without proof", () => {
  const rival = { ...kvorum(3), status: { value: memberStatus(3, { leader: 3n }) } };
  assert.equal(
    unsafe(kvorum(1), kvorum(2), rival),
    "cluster: the members name different leaders: m1 (according to m1, m2), m3 (according to m3)",
  );
});

test("a difference in any security setting is unsafe", () => {
  for (const name of Object.keys(SECURITY_DEFAULTS)) {
    assert.match(
      unsafe(secured(1, { [name]: "a" }), secured(2, { [name]: "b" })),
      new RegExp(`^cluster: --${name} differs`),
    );
    assert.equal(unsafe(secured(1, { [name]: "a" }), secured(2, { [name]: "a" }), member(3)), "");
  }
});

test("the members that lack a CRL are told to add it, even if they are the majority", () => {
  const values = ["1 revocation #a", "none", "none"];
  const { findings } = quick(
    ...values.map((value, i) => secured(i + 1, { "client-crl-file": value })),
  );
  assert.match(findings[0]!.next[0]!, /^set --client-crl-file on m2, m3 too/);
});

test("etcd's security flags are compared only as far as its command line shows them", () => {
  const tls = { "cert-file": "c" };
  const withCrl = etcd(1, { ...tls, "client-crl-file": "/a" });
  const converted = secured(2, { "client-crl-file": "1 revocation #a" });
  assert.equal(unsafe(withCrl, converted, etcd(3, { ...tls, "client-crl-file": "/b" })), "");
  assert.match(
    unsafe(withCrl, secured(2, { "client-crl-file": "none" })),
    /none \(m2\), set \(m1\)/,
  );
  assert.match(unsafe(withCrl, etcd(2, tls)), /set \(m1\), none \(m2\)/);
  assert.equal(unsafe(withCrl, etcd(2, { name: "m2" })), "");
  assert.equal(unsafe(etcd(1, tls), converted), "");
  assert.ok(quick(etcd(1, tls), converted).gaps.some(({ check }) => check === "security"));
});

test("the checks of status find all that doctor calls critical in the same observations", () => {
  const deep = deepObservations({ hash: { value: { hash: 8, compactRevision: 900 } } });
  const members = [
    member(1),
    member(2, { metrics: metrics({ process_open_fds: 65_000 }) }),
    member(3, { deep }),
  ];
  const { findings } = quick(...members);
  assert.deepEqual(
    findings.map(({ check }) => check),
    ["hashes", "files"],
  );
  assert.deepEqual(findings, diagnose(cluster(members), CHECKS).findings);
  assert.match(findings[0]!.next.join(), /diff m1.db m3.db.*aside/);
});

test("a stale endpoint is no reason to wait, but one in another cluster is", () => {
  const stale = { endpoint: "h9", problem: "connection refused" };
  const counts = [stale, { ...stale, responds: true as const }].map(
    (endpoint) =>
      listUnsafe(diagnose(cluster(undefined, { unknownEndpoints: [endpoint] }), QUICK_CHECKS))
        .length,
  );
  assert.deepEqual(counts, [0, 1]);
});

test("behind a load balancer, its peers' word suffices only beside etcd, and only for status", () => {
  const hidden = { ...down(2), status: { missing: "shared URL", kind: "otherMember" } } as const;
  const peers = [{ id: "2", canSend: true, canReceive: true }];
  const through = (peer: MemberState) => quick({ ...peer, links: { value: peers } }, hidden);
  const etcd = member(1, { about: undefined });
  assert.equal(isHealthy(through(etcd)), true);
  assert.equal(listUnsafe(through(etcd)).length, 1);
  assert.equal(isHealthy(through(kvorum(1, { peers }))), false);
});

test("blocks are merged across members, and a long list is cut", () => {
  const blocks = Array.from({ length: 30 }, (_, i) =>
    ClientBlock.create({ user: `u${i}`, remainingMs: 90_000 }),
  );
  const traffic = { value: { restraints: { value: { blocks, limits: [] } } } };
  const members = [member(1, { traffic }), member(2, { traffic })];
  const { notes = [] } = withNotes(quick(...members), cluster(members));
  assert.equal(notes[0]?.text, "u0 is blocked on m1, m2 for another 1m");
  assert.equal(notes.at(-1)?.text, "20 more blocks are not shown");
});

test("a command in the reason of a waiting member is not wrapped", () => {
  const command = `\`mv ${"/long/path ".repeat(10)}aside\``;
  const waiting = {
    ...down(3),
    status: { missing: `run ${command}, then restart`, kind: "waiting" },
  } as const;
  assert.ok(
    diagnosisLines(quick(member(1), member(2), waiting), unstyled).some((line) =>
      line.includes(command),
    ),
  );
});
