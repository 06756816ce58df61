import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../commands/root.ts";
import {
  allFlags,
  leafCommand,
  localFlags,
  type CommandPath,
  isExtensionCommand,
  fullCommandName,
} from "./command-spec.ts";
import { findCommand } from "./find-command.ts";
import { type ScannedArguments, scanCommand } from "./scan-arguments.ts";

function scan(line: string): ScannedArguments {
  const { path, args } = findCommand(ROOT, line.split(" "));
  return scanCommand(path, args);
}

function parseFlags(line: string): Readonly<Record<string, unknown>> {
  const { given, error } = scan(line);
  assert.equal(error, undefined, line);
  return Object.fromEntries(given.map(({ flag, value }) => [flag.name, value]));
}

function listCommandPaths(path: CommandPath): CommandPath[] {
  const children = leafCommand(path).commands ?? [];
  return [path, ...children.flatMap((child) => listCommandPaths([...path, child]))];
}

const FOLLOWED_BY_FLAG_ERROR = /^flag needs an argument: --[\w-]+ is followed by /;

test("no flag consumes another flag as its value if either is Kvorum-specific", () => {
  // Commands inherit the same global flags, so only the long tier tries those on every command.
  const period = process.env["KVORUM_TEST_LONG"] === undefined ? 10 : 1;
  for (const [index, path] of listCommandPaths([ROOT]).entries()) {
    const flags = index % period === 0 ? allFlags(path) : localFlags(path);
    for (const flag of flags.filter(({ kind }) => kind !== "bool")) {
      const isExtension = isExtensionCommand(path) || flag.extension === true;
      const others = isExtension ? ["--dry-rnu", "--hex", "-h", "-prune", "--", "—force"] : [];
      const spellings = [`--${flag.name}`, ...(flag.shorthand ? [`-${flag.shorthand}`] : [])];
      for (const next of ["--dry-run", "--dry-run=true", "--context=test", ...others]) {
        for (const spelling of spellings) {
          const { error = "" } = scanCommand(path, [spelling, next]);
          assert.match(
            error,
            FOLLOWED_BY_FLAG_ERROR,
            `${fullCommandName(path)} ${spelling} ${next}`,
          );
        }
      }
    }
  }
});

test("a flag before the command name does not consume --dry-run", () => {
  for (const line of [
    "--prefix --dry-run apply f --prune",
    "--context --dry-run del a",
    "--user --dry-run del a",
    "member --name --dry-run replace m1",
  ]) {
    assert.match(scan(line).error ?? "", FOLLOWED_BY_FLAG_ERROR, line);
  }
});

test("the error omits an argument that may be a password", () => {
  assert.doesNotMatch(scan("ls --password -secret").error ?? "secret", /secret/);
});

test("flag values may start with a dash", () => {
  assert.deepEqual(parseFlags("ls --separator=--x"), { separator: "--x" });
  assert.deepEqual(parseFlags("ls --separator -"), { separator: "-" });
  assert.deepEqual(parseFlags("ls --separator ->"), { separator: "->" });
  assert.deepEqual(parseFlags("queue add q --priority -5"), { priority: -5 });
  assert.deepEqual(parseFlags("get a --context="), { context: "" });
  assert.deepEqual(parseFlags("del a --password --prefix"), { password: "--prefix" });
  assert.deepEqual(parseFlags("del a --password -one"), { password: "-one" });
});

test("a boolean --prefix of an extension command accepts --prefix=VALUE", () => {
  for (const command of ["history", "undo", "cp", "mv", "diff"]) {
    assert.deepEqual(scan(`${command} --prefix=/a/ /b/`), scan(`${command} --prefix /a/ /b/`));
  }
  assert.deepEqual(parseFlags("undo a --prefix=false"), { prefix: false });
  assert.deepEqual(scan("undo a --prefix=true").args, ["a"]);
  assert.deepEqual(scan("cp /a/ --prefix=-b -- --prefix=/c/").args, ["/a/", "-b", "--prefix=/c/"]);
  assert.match(scan("undo --prefix= --to 5").error ?? "", /^--prefix= is empty/);
  assert.match(scan("del --prefix=/a/").error ?? "", /strconv\.ParseBool/);
});

test("sizes and durations take units", () => {
  assert.deepEqual(parseFlags("lead x --ttl 2m --grace 5"), { ttl: 120, grace: 5 });
  assert.deepEqual(parseFlags("lock x --ttl 1d"), { ttl: 86_400 });
  assert.deepEqual(parseFlags("member invite --ttl 1w"), { ttl: 604_800e9 });
  assert.deepEqual(parseFlags("member invite --ttl 90"), { ttl: 90e9 });
  assert.deepEqual(parseFlags("get a --max-recv-bytes 4MiB --max-request-bytes 010"), {
    "max-recv-bytes": 4 * 1024 ** 2,
    "max-request-bytes": 8,
  });
  assert.match(scan("lead x --ttl 1500ms").error ?? "", /"1500ms" .*: give whole seconds/);
  assert.match(scan("lock x --ttl 1500ms").error ?? "", /parsing "1500ms": invalid syntax$/);
});

test("with --exit-code, a usage error exits with 128 instead of 1", () => {
  assert.throws(() => scan("diff /a/ --nosuch --exit-code"), { exitCode: 128 });
  assert.equal(scan("diff /a/ --nosuch").error, "unknown flag: --nosuch");
});
