import assert from "node:assert/strict";
import { test } from "node:test";
import { describeDifference } from "./running-process.ts";

const running = { args: ["--name", "a b"], variables: ["ETCD_A=secret", "INVOCATION_ID=1"] };

test("only etcd's own variables are compared", () => {
  const next = { args: ["--name", "a", "b"], variables: ["INVOCATION_ID=2", "ETCD_A=secret"] };
  assert.equal(describeDifference(running, next), undefined);
});

test("a difference is named without its value", () => {
  const args = [...running.args, "--token=secret"];
  assert.equal(describeDifference({ ...running, args }, running), "other arguments (--token)");
  assert.equal(
    describeDifference(running, { ...running, variables: ["ETCD_A=x", "ETCD_B=y"] }),
    "other variables (ETCD_A, ETCD_B)",
  );
});
