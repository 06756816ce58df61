/** Checks that each variable in the reference does what its flag does. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { ContextRunner } from "./context-runner.ts";

const cluster = await Cluster.start({ size: 1 });
after(() => cluster.dispose());
const ctl = new ContextRunner();
await ctl.out(`put a 1 --endpoints=${cluster.endpoints}`);
await ctl.out(`context add staging --endpoints=${cluster.endpoints}`);
await ctl.useProd(`--endpoints=${cluster.endpoints}`);
const snapshot = join(cluster.dir, "a.db");
await ctl.out(`snapshot save ${snapshot} --quiet`);

/** Prints the settings that the client is built from, and fails before it would connect or look up a name. */
const SETTINGS = "get a --debug --cacert=";

/** A value for each flag, and a command whose result it changes. */
const CASES: Readonly<Record<string, readonly [value: string, line: string]>> = {
  "allow-changes": ["true", "put b 1"],
  "auth-jwt-token": ["token", SETTINGS],
  cacert: ["missing.pem", "get a"],
  cert: ["missing.pem", "get a"],
  "command-timeout": ["7s", SETTINGS],
  context: ["staging", "put b 1"],
  debug: ["true", "get a --cacert="],
  "dial-timeout": ["7s", SETTINGS],
  "discovery-srv": ["kvorum.invalid", SETTINGS],
  "discovery-srv-name": ["east", SETTINGS],
  endpoints: ["127.0.0.1:1", SETTINGS],
  hex: ["true", "get a"],
  "insecure-discovery": ["false", SETTINGS],
  "insecure-skip-tls-verify": ["true", SETTINGS],
  "insecure-transport": ["false", SETTINGS],
  "keepalive-time": ["7s", SETTINGS],
  "keepalive-timeout": ["7s", SETTINGS],
  key: ["missing.pem", "get a"],
  "max-recv-bytes": ["1", "get a"],
  "max-request-bytes": ["1", "get a"],
  output: ["json", "version"],
  password: ["secret", SETTINGS],
  user: ["alice:secret", SETTINGS],
  "write-out": ["json", "get a"],
  yes: ["true", `snapshot restore ${snapshot} --live --no-save-previous --context=staging --quiet`],
};

const reference = readFileSync(
  join(import.meta.dirname, "../../docs/reference/commands.md"),
  "utf8",
);
const variables = [
  ...reference.matchAll(/^\| .*`--([\w-]+)`.*?`(KVORUMCTL_\w+)`, `(ETCDCTL_\w+)`/gm),
];

test("the cases cover the reference", () => {
  assert.deepEqual(
    variables.map(([, flag]) => flag),
    Object.keys(CASES),
  );
});

for (const [, flag, ...names] of variables) {
  test(`${names.join(" and ")} act like --${flag}`, async () => {
    const [value, line] = CASES[flag!]!;
    const expected = await ctl.run(`${line} --${flag}=${value}`);
    assert.doesNotMatch(expected.stderr, /secret|=token/);
    assert.notDeepEqual(await ctl.run(line), expected);
    for (const name of names) assert.deepEqual(await ctl.run(line, { [name]: value }), expected);
  });
}

test("both identity variables name the key file", async () => {
  for (const name of ["KVORUMCTL_IDENTITY", "ETCDCTL_IDENTITY"]) {
    await ctl.assertRejects(`backup verify --from=file://${cluster.dir}`, /missing\.key/, {
      [name]: "missing.key",
    });
  }
});
