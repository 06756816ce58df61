import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { CLIENTS, pinnedVersion } from "./clients.ts";
import { findProblems, type Run, Transcript } from "./transcript.ts";

test("the compatibility page lists the clients of the suite, at their pinned versions", () => {
  const page = readFileSync(
    join(import.meta.dirname, "../../docs/reference/compatibility.md"),
    "utf8",
  );
  const rows = /^\| Client \| Version .*\n.*\n((?:\|.*\n)*)/m.exec(page)?.[1];
  const expected = CLIENTS.map((client) => {
    const { library, language, api } = client;
    const cells = [`\`${library}\``, pinnedVersion(client), language, api];
    return `| ${cells.join(" | ")} |\n`;
  });
  assert.equal(rows, expected.join(""));
});

function runOf(output: string): Run {
  const transcript = new Transcript();
  transcript.record("list", output);
  return transcript;
}

test("transcripts may differ in their revisions, but not in which keys share one", () => {
  const etcd = runOf("ok a,x,1,7 b,x,1,7");
  assert.deepEqual(findProblems(etcd, runOf("ok a,x,1,9 b,x,1,9")), []);
  assert.deepEqual(findProblems(etcd, runOf("ok a,x,1,7 b,x,1,8")), [
    "etcd:   list: ok a,x,1,#1 b,x,1,#1",
    "Kvorum: list: ok a,x,1,#1 b,x,1,#2",
  ]);
});

test("a difference at the end of a long line is found", () => {
  const value = "x".repeat(1000);
  assert.equal(findProblems(runOf(`ok a,${value},1,7`), runOf(`ok a,${value},2,7`)).length, 2);
});

test("the same failure on both servers is not a pass", () => {
  const run = { lines: [], failure: "refused" };
  assert.deepEqual(findProblems(run, run), ["on etcd: refused", "on Kvorum: refused"]);
});
