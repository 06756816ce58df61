import assert from "node:assert/strict";
import { test } from "node:test";
import { allFlags, type CommandPath, type FlagSpec } from "./command-spec.ts";
import { applyVariables, describeIgnored, findConflict, findUnrecognized } from "./environment.ts";
import { scanArguments, toFlagValues } from "./scan-arguments.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";

const pathWith = (flags: FlagSpec[]): CommandPath => [
  { name: "ctl", use: "", short: "", persistentFlags: GLOBAL_FLAGS },
  { name: "get", use: "", short: "", flags },
];
const PATH = pathWith([]);

const read = (args: string[], env: NodeJS.ProcessEnv, path = PATH) =>
  applyVariables(path, toFlagValues(allFlags(path), scanArguments(allFlags(path), args)), env);

test("the flag comes first, then KVORUMCTL_, then ETCDCTL_", () => {
  const env = { KVORUMCTL_CONTEXT: "own", ETCDCTL_CONTEXT: "etcd" };
  assert.equal(read(["--context=flag"], env).string("context"), "flag");
  assert.equal(read([], env).string("context"), "own");
  assert.equal(read([], { ...env, KVORUMCTL_CONTEXT: "" }).string("context"), "etcd");
  assert.match(describeIgnored(PATH, env).join(), /ETCDCTL_CONTEXT is ignored/);
});

test("only a flag and etcdctl's variable for it conflict", () => {
  const conflict = (args: string[], env: NodeJS.ProcessEnv) =>
    findConflict(PATH, read(args, env), env);
  assert.equal(conflict(["--write-out=json"], { ETCDCTL_WRITE_OUT: "json" }), "ETCDCTL_WRITE_OUT");
  assert.equal(conflict(["--endpoints=a,b"], { ETCDCTL_ENDPOINTS: "a,b" }), undefined);
  assert.equal(conflict(["--endpoints=a"], { ETCDCTL_ENDPOINTS: "a,b" }), "ETCDCTL_ENDPOINTS");
  assert.equal(conflict([], { ETCDCTL_HEX: "1", KVORUMCTL_HEX: "1" }), undefined);
  assert.equal(conflict(["--hex", "-y"], { KVORUMCTL_HEX: "1", ETCDCTL_YES: "1" }), undefined);
});

test("a format variable yields to the other format flag, and never names a file", () => {
  const env = { KVORUMCTL_OUTPUT: "json" };
  assert.equal(read(["-wtable"], env).string("output"), "");
  const exportPath = pathWith([{ name: "output", kind: "string", usage: "" }]);
  assert.equal(read([], env, exportPath).string("output"), "");
});

test("a value that cannot be parsed is ignored only in etcdctl's variables", () => {
  const env = { ETCDCTL_DIAL_TIMEOUT: "soon" };
  assert.equal(read([], env).changed("dial-timeout"), false);
  assert.equal(describeIgnored(PATH, env).length, 1);
  assert.throws(
    () => read([], { KVORUMCTL_DIAL_TIMEOUT: "soon" }),
    /invalid KVORUMCTL_DIAL_TIMEOUT/,
  );
});

test("empty variables and variables that match no flag are reported as unrecognized", () => {
  const unknown = { ETCDCTL_HEX: "", ETCDCTL_PREFIX: "1", KVORUMCTL_CONTXT: "a" };
  const env = { ...unknown, KVORUMCTL_CONTEXT: "", KVORUMCTL_CONTEXTS: "f", PATH: "/bin" };
  assert.deepEqual(findUnrecognized(PATH, env), Object.keys(unknown));
});
