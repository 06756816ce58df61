import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterState } from "../../../diagnosis/observations.ts";
import { MigrationSteps, recognizeMigration, withFlags } from "./migration-steps.ts";

const add = (...argv: string[]) =>
  withFlags({ id: 1n, name: "m1", argv, env: {} }, ["--a", "--b"]).argv;

test("flags follow the subcommand, as arguments or inside a quoted command", () => {
  assert.deepEqual(add("/bin/kvorumctl", "migrate", "switch", "--unit=x"), [
    "/bin/kvorumctl",
    "migrate",
    "switch",
    "--a",
    "--b",
    "--unit=x",
  ]);
  assert.deepEqual(add("ssh", "h", "su -c 'kvorumctl -w json migrate revert'"), [
    "ssh",
    "h",
    "su -c 'kvorumctl -w json migrate revert --a --b'",
  ]);
});

test("a roll refuses a command that is only a dry run", () => {
  const state = { members: [] } as unknown as ClusterState;
  const check = (text: string) => MigrationSteps.recognize(["ssh", "h", text], state)!.checkRoute();
  assert.throws(() => check("kvorumctl migrate revert --dry-run"), /use cluster exec/);
  check("kvorumctl migrate revert --dry-run && systemctl restart etcd");
});

test("other commands are not recognized", () => {
  for (const text of [
    "kvorumctl migrate status",
    "db migrate revert",
    "kvorumctl status; db migrate revert",
  ]) {
    assert.equal(recognizeMigration(["ssh", "h", text]), undefined);
  }
});

test("a command that does more than migrate is not repeated", () => {
  const isRepeatable = (rest: string) =>
    recognizeMigration([`kvorumctl migrate switch${rest}`])?.isRepeatable;
  assert.deepEqual(["", " 2>&1", " && reboot", "; reboot", " | tee log"].map(isRepeatable), [
    true,
    true,
    false,
    false,
    false,
  ]);
});
