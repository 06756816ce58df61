import assert from "node:assert/strict";
import { test } from "node:test";
import { type Effect, judge, type Node, type Sample } from "./verdict.ts";

const nodes = [1, 2, 3].map((n) => ({ name: `m${n}`, address: `10.0.0.${n}` }));
const [m1, m2] = nodes as [Node, Node, Node];
const killed: Effect = { hidden: [{ node: m1, reason: /connection refused/ }], stopped: [m1] };
const fullDisk: Effect = { causes: [{ pattern: /^m2: its disk is full/, needs: [m2] }] };
const DOWN = "m1: down: connection\n  refused\n    restart it";

function complaints(effects: Effect[], text: string, overrides: Partial<Sample> = {}): string {
  const sample = { nodes, endpoints: nodes, code: 7, output: `TABLE\n\n${text}`, isFailing: true };
  const { violations, pending } = judge(effects, { ...sample, ...overrides }, "secret");
  return [...violations, ...pending].join("; ");
}

test("accepts a correct diagnosis", () => {
  assert.equal(complaints([killed, fullDisk], `${DOWN}\nm2: its disk is full`), "");
  assert.equal(complaints([], "All is well.", { code: 0, isFailing: false }), "");
});

test("requires only the endpoint's own fault if no other member can be found", () => {
  const text = "https://10.0.0.1:2379: is not responding: connection refused";
  assert.equal(complaints([killed, fullDisk], text, { endpoints: [m1] }), "");
  assert.match(complaints([killed, fullDisk], text), /did not report .*disk/);
});

test("rejects a false success, a missing diagnosis, a leak and a false alarm", () => {
  assert.match(complaints([killed], "All is well.", { code: 0 }), /exited 0 while a client fails/);
  assert.match(complaints([killed], DOWN, { code: 1 }), /gave no diagnosis/);
  assert.match(complaints([killed], `${DOWN} /secret`), /printed a key/);
  assert.match(complaints([], "m2: its disk is full", { isFailing: false }), /did not say/);
});

test("rejects the wrong member, link or kind of fault", () => {
  assert.match(complaints([killed], "m2: down: connection refused"), /named no injected cause/);
  assert.match(complaints([killed], "m1: its disk is full"), /named no injected cause/);
  assert.match(complaints([killed], `${DOWN}\nm3: down: no response`), /wrongly reported "m3/);
  assert.match(complaints([killed], `${DOWN}\n    kvorumctl cluster rescue`), /wrongly advised/);
  const link = "m2: cannot send (the link m2 -> m3 is broken)";
  assert.match(complaints([killed], `${DOWN}\n${link}`), /wrongly reported "m2/);
});

test("rejects exit code 0 while members disagree, or while a fault without a known symptom fails a client", () => {
  const divergent = { code: 0, isFailing: false, isDivergent: true };
  assert.match(complaints([], "All is well.", divergent), /members disagree/);
  assert.match(complaints([{}], "All is well.", { code: 0 }), /exited 0 while a client fails/);
});
