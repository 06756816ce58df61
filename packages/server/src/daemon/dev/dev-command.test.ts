import assert from "node:assert/strict";
import { test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { JsonLog } from "../../base/env/json-log.ts";
import { formatLogLine } from "./dev-command.ts";

function lines(hasColors: boolean): string[] {
  const written: string[] = [];
  const log = new JsonLog({
    clock: { wallMs: () => 1_500 },
    level: "info",
    format: "console",
    write: (line) => void written.push(formatLogLine(line, { name: "m2", index: 1 }, hasColors)),
  });
  log.info("became leader", { term: 2 });
  log.warn("slow disk");
  return written;
}

test("a line starts with the member and the time of day, and ends with the caller", () => {
  assert.deepEqual(lines(false), [
    'm2 00:00:01.500 info  became leader  {"term": 2}  lines\n',
    "m2 00:00:01.500 warn  slow disk  lines\n",
  ]);
});

test("colors do not change the text", () => {
  const colored = lines(true).join("");
  assert.ok(colored.includes("\u001b[33mwarn  slow disk\u001b[0m"), colored);
  assert.equal(stripVTControlCharacters(colored), lines(false).join(""));
});

test("a line in another format is unchanged", () => {
  assert.equal(formatLogLine("as it is\n", { name: "m1", index: 0 }, false), "m1 as it is\n");
});
