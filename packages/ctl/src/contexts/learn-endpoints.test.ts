import assert from "node:assert/strict";
import { test } from "node:test";
import { Member } from "@kvorum/proto";
import { isRestored } from "./cluster-check.ts";
import { learnEndpoints } from "./learn-endpoints.ts";

const [A, B, C] = ["http://a:2379", "http://b:2379", "http://c:2379"];
const LOCAL = "http://127.0.0.1:2379";
const secure = (url: string): string => url.replace("http", "https");
type Spec = string | readonly string[] | Partial<Member>;

/** The first member responds, at the first given endpoint unless `endpoint` is set. */
function learn(
  given: readonly string[],
  specs: readonly Spec[],
  { hasTls = false, hasLearned = false, endpoint = given[0]! } = {},
): string[] | undefined {
  const members = specs.map((spec, i) => {
    const fields =
      typeof spec === "string" || "length" in spec ? { clientURLs: [spec].flat() } : spec;
    return Member.create({
      ID: BigInt(i + 1),
      peerURLs: [`http://10.0.0.${i + 1}:2380`],
      ...fields,
    });
  });
  return learnEndpoints({ given, hasTls, hasLearned }, { members, endpoint, memberId: 1n });
}

test("a context learns the other voters, after its own endpoints", () => {
  assert.deepEqual(learn(["B:2379"], [B, A, C, []]), ["B:2379", A, C]);
});

test("learners and replicas are not learned, and a context for one stays as given", () => {
  const replica = { clientURLs: [B], isLearner: true };
  assert.deepEqual(learn([A], [A, replica, C]), [A, C]);
  assert.equal(learn([B], [replica, A, C]), undefined);
  assert.deepEqual(learn([B, A], [replica, A, C]), [B, A, C]);
});

test("load balancers and tunnels stay as given", () => {
  const balancer = "http://balancer:2379";
  assert.equal(learn([balancer], [A, B]), undefined);
  assert.equal(learn([A, balancer], [A, B]), undefined);
  for (const hasLearned of [false, true]) {
    assert.equal(
      learn(
        [balancer],
        [
          [A, balancer],
          [B, balancer],
        ],
        { hasLearned },
      ),
      undefined,
    );
  }
  assert.equal(learn([LOCAL], [[A, LOCAL], B]), undefined);
  assert.equal(learn([LOCAL], ["http://localhost:2379", "http://localhost:2379"]), undefined);
  assert.equal(learn([B], [A, B]), undefined, "another member responded at this address");
});

test("loopback URLs are learned only from a cluster on this host", () => {
  const local = (url: string): Spec => ({ clientURLs: [url], peerURLs: ["http://localhost:2380"] });
  assert.deepEqual(learn([A], [A, local(LOCAL), ["http://0.0.0.0:2379", C]]), [A, C]);
  assert.deepEqual(learn([LOCAL], [local(LOCAL), local(`${LOCAL}0`)]), [LOCAL, `${LOCAL}0`]);
});

test("a context with TLS never learns a plaintext URL", () => {
  const members = [[A, secure(A)], B, [C, secure(C)]];
  assert.deepEqual(learn([secure(A)], members), [secure(A), secure(C)]);
  assert.deepEqual(learn(["a:2379"], members, { hasTls: true }), ["a:2379", secure(C)]);
});

test("a plaintext context follows members to https if it has TLS settings", () => {
  const options = { hasLearned: true, endpoint: B };
  assert.deepEqual(learn([A], [B, secure(A)], options), [B]);
  assert.deepEqual(learn([A], [B, secure(A)], { ...options, hasTls: true }), [B, secure(A)]);
});

test("an endpoint that no member advertises is kept only while a member responds there", () => {
  assert.deepEqual(learn([A], [B, C], { hasLearned: true }), [A, B, C]);
  assert.deepEqual(learn([A], [B, C], { hasLearned: true, endpoint: B }), [B, C]);
});

test("a new cluster ID counts as a restore only at the context's own members", () => {
  const follows = (given: string[], ids: Record<string, bigint>, endpoints = [A, B, C]): boolean =>
    isRestored(given, { clusterId: "1", endpoints }, 2n, new Map(Object.entries(ids)));
  assert.ok(follows([A], { [A]: 2n }));
  assert.ok(!follows([A], { [B]: 2n, [C]: 2n }), "most learned addresses");
  assert.ok(!follows([A], { [A]: 2n, [B]: 2n }, [B]), "the only learned address");
  assert.ok(follows([A, B, C], { [A]: 2n, [B]: 2n, [C]: 1n }));
  assert.ok(!follows([A], { [A]: 2n, [B]: 2n, [C]: 1n }), "the cluster still responds");
  assert.ok(!follows([A], { [B]: 2n }), "one learned address");
  assert.ok(!follows([A], { [A]: 2n }, [B, C]), "a removed member's address");
});
