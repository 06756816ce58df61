import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../commands/root.ts";
import { fullCommandName } from "./command-spec.ts";
import { findCommand } from "./find-command.ts";

const cases: readonly (readonly [string, string, string])[] = [
  ["get a", "kvorumctl get", "a"],
  ["--endpoints x get a", "kvorumctl get", "--endpoints x a"],
  ["--endpoints=x get a", "kvorumctl get", "--endpoints=x a"],
  ["--hex get a", "kvorumctl get", "--hex a"],
  ["-w json get a", "kvorumctl get", "-w json a"],
  ["--unknown get put a", "kvorumctl put", "--unknown get a"],
  ["pu a b", "kvorumctl put", "a b"],
  ["compact 5", "kvorumctl compaction", "5"],
  ["mem li", "kvorumctl member list", ""],
  ["member l", "kvorumctl member list", ""],
  ["lease nosuch", "kvorumctl lease", "nosuch"],
  ["-- get a", "kvorumctl", "-- get a"],
  ["get get", "kvorumctl get", "get"],
  ["history p", "kvorumctl history", "p"],
  ["", "kvorumctl", ""],
];

for (const [line, path, args] of cases) {
  test(`"${line}" resolves to ${path}`, () => {
    const result = findCommand(
      ROOT,
      line.split(" ").filter((word) => word !== ""),
    );
    assert.equal(result.error, undefined);
    assert.equal(fullCommandName(result.path), path);
    assert.equal(result.args.join(" "), args);
  });
}

test("abbreviations resolve to the same commands as in etcdctl", () => {
  const known = (ROOT.commands ?? [])
    .filter(({ extension }) => extension !== true)
    .map(({ name }) => name);
  for (const name of known) {
    for (let length = 1; length <= name.length; length++) {
      const short = name.slice(0, length);
      const isUnambiguous =
        short === name || known.filter((item) => item.startsWith(short)).length === 1;
      if (isUnambiguous) {
        assert.equal(fullCommandName(findCommand(ROOT, [short]).path), `kvorumctl ${name}`);
      }
    }
  }
  assert.equal(
    fullCommandName(findCommand(ROOT, ["snapshot", "s"]).path),
    "kvorumctl snapshot save",
  );
  assert.equal(
    fullCommandName(findCommand(ROOT, ["snapshot", "st"]).path),
    "kvorumctl snapshot status",
  );
  assert.equal(fullCommandName(findCommand(ROOT, ["t"]).path), "kvorumctl txn");
  assert.equal(fullCommandName(findCommand(ROOT, ["el"]).path), "kvorumctl elect");
  // These prefixes are ambiguous in etcdctl, so they are ambiguous here too.
  for (const name of ["e", "co", "a", "m", "l", "d"]) assert.ok(findCommand(ROOT, [name]).error);
});

test("a typo gets suggestions", () => {
  assert.equal(
    findCommand(ROOT, ["gett"]).error,
    'unknown command "gett" for "kvorumctl"\n\nDid you mean this?\n\tget\n',
  );
  assert.match(findCommand({ ...ROOT, isDropIn: true }, ["dele"]).error ?? "", /\tdel\n\trole\n$/);
  assert.equal(
    findCommand(ROOT, ["dele"]).error,
    'unknown command "dele" for "kvorumctl"\n\nDid you mean this?\n\tdel\n',
  );
  assert.equal(findCommand(ROOT, ["hashk"]).error, undefined);
  assert.match(findCommand(ROOT, ["hasskv"]).error ?? "", /this\?\n\thashkv\n$/);
  assert.match(findCommand(ROOT, ["statsu"]).error ?? "", /this\?\n\tstatus\n$/);
  assert.equal(findCommand(ROOT, ["nonsense"]).error, 'unknown command "nonsense" for "kvorumctl"');
});
