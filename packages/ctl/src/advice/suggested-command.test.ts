import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { afterEach, describe, test } from "node:test";
import { ROOT } from "../commands/root.ts";
import { allFlags } from "../grammar/command-spec.ts";
import { applyVariables } from "../grammar/environment.ts";
import { findCommand } from "../grammar/find-command.ts";
import { scanCommand, toFlagValues } from "../grammar/scan-arguments.ts";
import { run } from "../index.ts";
import { MemoryIo } from "../testing/memory-io.ts";
import { getScope, type InvocationScope } from "./invocation-scope.ts";
import { addConnectionFlags } from "./member-advice.ts";
import { hasEffect, step, withEffect } from "./step.ts";
import { kvorumctl } from "./suggested-command.ts";

function parse(words: readonly string[]) {
  const { path, args } = findCommand(ROOT, words);
  const scanned = scanCommand(path, args);
  assert.equal(scanned.error, undefined);
  return { path, args: scanned.args, flags: toFlagValues(allFlags(path), scanned) };
}

function invoke(
  line: string,
  env: NodeJS.ProcessEnv = {},
  context?: InvocationScope["context"],
): void {
  const { path, flags } = parse(line.split(" "));
  Object.assign(getScope(), { flags: applyVariables(path, flags, env), env, context });
}

describe("a suggested command", () => {
  afterEach(() => invoke("status"));
  const top = kvorumctl("top");
  const defrag = kvorumctl("defrag", [], { endpoints: "m2:2379" });

  test("repeats the connection, but no secret and no permission to write", () => {
    invoke(
      "status --endpoints=https://u:p@a:1,b:1 --user=root:pw --password=pw --auth-jwt-token=t -y --allow-changes -ojson",
    );
    assert.equal(`${top}`, "kvorumctl top --endpoints=https://a:1,b:1 --user root");
    invoke("status --context= --insecure-transport=false", { ETCDCTL_USER: "root:pw" });
    assert.equal(`${top}`, "kvorumctl top --context '' --insecure-transport=false");
    assert.equal(`${top.standalone()}`, "kvorumctl top");
  });

  test("names the only context just where that would not apply by itself", () => {
    invoke("status", {}, { name: "prod", hasAlternatives: false });
    assert.equal(`${top}`, "kvorumctl top");
    assert.equal(`${defrag}`, "kvorumctl defrag --endpoints=m2:2379 --context prod");
  });

  test("for one member replaces the endpoints, also in their variable", () => {
    invoke("status -d example.com --cacert=ca.pem");
    assert.equal(`${defrag}`, "kvorumctl defrag --endpoints=m2:2379 --cacert ca.pem");
    invoke("status", { ETCDCTL_ENDPOINTS: "m1:2379" });
    assert.equal(`${defrag}`, "ETCDCTL_ENDPOINTS=m2:2379 kvorumctl defrag --endpoints=m2:2379");
  });

  test("passes any text through a shell unchanged", {
    skip: process.platform === "win32" && "needs sh",
  }, () => {
    invoke("status --context=-a'b");
    for (const text of [
      "",
      "a b",
      "it's",
      "$(false)",
      "`a`;#",
      "--yes",
      "-",
      "~",
      "*",
      "\\",
      "é",
      "false",
    ]) {
      const command = kvorumctl("member replace", [text], { name: text });
      const words = execFileSync("sh", ["-c", `printf '%s\\n' ${command}`], { encoding: "utf8" });
      const { args, flags } = parse(words.split("\n").slice(1, -1));
      assert.deepEqual(
        [args, flags.string("name"), flags.string("context")],
        [[text], text, "-a'b"],
      );
    }
  });

  test("keeps the connection out of the program that it runs", () => {
    invoke("status --context=a");
    assert.equal(
      `${kvorumctl("cluster roll").running("ssh {host}")}`,
      "kvorumctl cluster roll --context a -- ssh {host}",
    );
  });

  test("in a member's text gets the connection once", () => {
    invoke("status --context=a");
    const text = addConnectionFlags("run `kvorumctl top`, or upgrade kvorumctl");
    assert.equal(text, "run `kvorumctl --context a top`, or upgrade kvorumctl");
    for (const same of [text, `see ${top}`]) assert.equal(addConnectionFlags(same), same);
  });

  test("belongs to its own invocation among concurrent ones", async () => {
    const ios = ["a", "b"].map(
      (name) => new MemoryIo(["member", "invitation", "revoke", "kvorum1_x", `--context=${name}`]),
    );
    await Promise.all(ios.map(run));
    assert.deepEqual(
      ios.map(({ stderr }) => /--context (\w)/.exec(stderr)?.[1]),
      ["a", "b"],
    );
  });

  test("gives its step an effect that no wording has", () => {
    assert.ok(hasEffect(step`if so, ${step`run ${kvorumctl("member remove", ["a"])}`}`, "discard"));
    assert.ok(hasEffect(step`then ${withEffect("restart", "do it")}`, "restart"));
    assert.ok(!hasEffect(step`member remove: ${kvorumctl("get", ["cluster rescue"])}`, "discard"));
  });
});
