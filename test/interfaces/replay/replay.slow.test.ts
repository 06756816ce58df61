import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "@kvorum/ctl";
import { RELEASES } from "../../upgrade/releases.ts";
import { describeOutcome, findLost } from "./outcome.ts";
import { readRecord } from "./records.ts";
import { runSession, SESSIONS } from "./run-session.ts";

for (const session of SESSIONS) {
  test(`${session} session: released command lines keep their exit statuses and JSON fields`, async () => {
    const results = await runSession({ run, hasInitAndBackup: true }, session);
    const expected = RELEASES.flatMap(({ version }) =>
      [...readRecord(version)]
        .filter(([name]) => name.startsWith(`${session}: `))
        .map(([name, facts]) => ({ version, facts, line: name.slice(session.length + 2) })),
    );
    assert.notEqual(expected.length, 0);
    const broken = expected.flatMap(({ version, facts, line }) => {
      const result = results.get(line);
      if (result === undefined) return `${line}: known to ${version}, but not to this build`;
      // A later release may have given a meaning to a line that was an error.
      const isValid = expected.some((other) => other.line === line && other.facts[0] === "exit=0");
      const required = facts.filter((fact) => !(isValid && /^exit=[^0]/.test(fact)));
      const lost = findLost(required, result.facts).join(" ");
      return lost === ""
        ? []
        : `${line}: ${version} gave ${lost}; got ${result.facts[0]} ${result.stderr}`;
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
