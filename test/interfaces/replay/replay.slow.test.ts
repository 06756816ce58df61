import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { run } from "@kvorum/ctl";
import { releasedBuild } from "../../upgrade/released-build.ts";
import { LAST_RELEASE } from "../../upgrade/releases.ts";
import { describeOutcome, findLost } from "./outcome.ts";
import { type Build, runSession, SESSIONS } from "./run-session.ts";

const build = await releasedBuild(LAST_RELEASE);

for (const session of SESSIONS) {
  const title = `${session} session: command lines keep the exit statuses and JSON fields of the last release`;
  test(title, { skip: build.skip }, async () => {
    assert.equal(build.skip, false);
    const entry = pathToFileURL(join(build.dir, "packages/ctl/dist/index.js"));
    const released = (await import(entry.href)) as Build;
    const expected = await runSession({ run: released.run, bin: join(build.dir, "bin") }, session);
    const results = await runSession({ run }, session);
    assert.notEqual(expected.size, 0);
    const broken = [...expected].flatMap(([line, { facts }]) => {
      const result = results.get(line);
      if (result === undefined) return `${line}: unknown to this build`;
      const lost = findLost(facts, result.facts).join(" ");
      return lost === "" ? [] : `${line}: lost ${lost}; got ${result.facts[0]} ${result.stderr}`;
    });
    assert.deepEqual(broken, []);
  });
}

test("a changed status, name or type is reported, and a new field is not", () => {
  const released = describeOutcome("get", 0, '{"kvs":[{"key":"a","ttl":1}],"next":null}');
  const lost = (status: number, json: string): string[] =>
    findLost(released, describeOutcome("get", status, json));
  assert.deepEqual(lost(0, '{"kvs":[{"key":"b","ttl":2,"new":1}],"next":{"a":1}}'), []);
  assert.deepEqual(lost(1, '{"kvs":[{"name":"a","ttl":"1"}],"nextKey":1}'), [
    "exit=0",
    ".kvs[].key:string",
    ".kvs[].ttl:number",
    ".next",
  ]);
});
