/** Each name in the last release's manual must still exist, unless the changelog lists its removal. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { LAST_RELEASE } from "../upgrade/releases.ts";

const root = join(import.meta.dirname, "../..");
const { commit, version } = LAST_RELEASE;
const git = (...args: string[]) =>
  spawnSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26 });
const skip =
  git("cat-file", "-e", `${commit}^{commit}`).status !== 0 &&
  `the commit of ${version} is not in the history`;

type Read = (path: string) => string;
const released: Read = (path) => git("show", `${commit}:${path}`).stdout;
const current: Read = (path) => readFileSync(join(root, path), "utf8");
const findAll = (text: string, pattern: RegExp): string[] => text.match(pattern) ?? [];

const FLAG = /(?<=^\| (?:`-\w`, )?`(?:-\w, )?)--[\w.-]+/gm;
const SHARED_FLAG = /(?<=^\[Shared flags\].*`)--[\w.-]+/gm;
const VARIABLE = /\b(?:ETCD|KVORUM)(?:CTL)?_[A-Z\d_]*[A-Z\d]\b/g;

/** Returns each command, and each of its flags after the command's name. */
function listCommands(read: Read): string[] {
  return read("docs/reference/commands.md")
    .split(/^#+ /m)
    .flatMap((section) => {
      const name = /^[a-z][a-z -]*$/m.exec(section.split("\n")[0]!)?.[0];
      const flags = [...findAll(section, FLAG), ...findAll(section, SHARED_FLAG)];
      return name === undefined ? flags : [name, ...flags.map((flag) => `${name} ${flag}`)];
    });
}

const listFlags = (read: Read): string[] => findAll(read("docs/reference/flags.md"), FLAG);
const listMetrics = (read: Read): string[] =>
  findAll(read("docs/reference/metrics.md"), /(?<=^\| `)\w+/gm);

/** The manual shows the exports that its README names. */
function listExports(read: Read): string[] {
  const exported = ["index", "protocol"].flatMap((name) =>
    findAll(read(`packages/client/src/${name}.ts`), /(?<=^export (?:type )?\{)[^}]+/gm),
  );
  const shown = new Set(findAll(released("packages/client/README.md"), /\w+/g));
  return findAll(exported.join(), /\w+(?=\s*(?:,|$))/g).filter((name) => shown.has(name));
}

/** A variable exists if the code names it, or if it stands for a flag. */
function listVariables(): string[] {
  const named = git("grep", "-hE", "(ETCD|KVORUM)(CTL)?_", "--", ":!*.md", ":!*.test.ts").stdout;
  const flags = findAll([...listFlags(current), ...listCommands(current)].join(), /(?<=--)[\w-]+/g);
  const derived = flags.flatMap((flag) =>
    ["ETCD", "ETCDCTL", "KVORUMCTL"].map(
      (prefix) => `${prefix}_${flag.toUpperCase().replaceAll("-", "_")}`,
    ),
  );
  return [...findAll(named, VARIABLE), ...derived];
}

function assertKept(shown: readonly string[], existing: readonly string[]): void {
  assert.notEqual(shown.length, 0, "the manual's format has changed");
  const [changes = ""] = current("CHANGELOG.md").split(`\n## ${version}`);
  const named = new Set([...changes.matchAll(/`([^`]+)`/g)].map(([, name]) => name));
  const lost = [...new Set(shown).difference(new Set(existing))];
  // The name of a removed command stands for its flags too.
  const isNamed = (name: string): boolean =>
    named.has(name) || (lost.includes(name.split(" --")[0]!) && named.has(name.split(" --")[0]));
  assert.deepEqual(
    lost.filter((name) => !isNamed(name)),
    [],
    "restore these, or give their upgrade step in CHANGELOG.md",
  );
}

for (const [kind, list] of Object.entries({
  "commands and their flags": listCommands,
  "flags of the daemon": listFlags,
  metrics: listMetrics,
  "exports of the client": listExports,
})) {
  test(`the ${kind} in the last release's manual exist`, { skip }, () =>
    assertKept(list(released), list(current)),
  );
}

test("the variables in the last release's manual exist", { skip }, () => {
  const { stdout } = git("grep", "-hE", "(ETCD|KVORUM)(CTL)?_", commit, "--", "docs");
  assertKept(findAll(stdout, VARIABLE), listVariables());
});
