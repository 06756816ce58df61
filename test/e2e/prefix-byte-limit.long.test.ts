/** A prefix's byte limit counts the keys under the prefix and no others, on every protocol. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, runInNetns } from "../harness/netns.ts";
import { minimalEnv } from "../harness/run-command.ts";

const programs = process.env["KVORUM_TEST_PROGRAMS"] ?? join(import.meta.dirname, "../../bin");
const skip = await netnsSkipReason();

const ALL = `"key":"${btoa("/")}","range_end":"${btoa("0")}"`;
/** Each spans both prefixes, and moves at least 500 kB under /large/. */
const REQUESTS = {
  range: "kvorumctl get --prefix /",
  stream: "kvorumctl get --prefix / --stream",
  history: "kvorumctl history --prefix /",
  txn: String.raw`printf '\nget --prefix /\n\n\n' | kvorumctl txn`,
  watch:
    "kvorumctl watch --prefix / --rev 1 >events & until grep -qs xxxx events; do sleep 0.1; done; kill $!",
  json: `curl -sf localhost:2379/v3/kv/range -d '{${ALL}}'`,
  v2: "curl -sf 'localhost:2379/v2/keys/?recursive=true'",
  write: "kvorumctl import keys.yaml --prefix /",
  delete: "kvorumctl del --prefix / --prev-kv",
};

test("requests that span two prefixes use up only the limit of the large one", {
  skip,
}, async () => {
  const script = [
    "kvorum --enable-v2 --audit-log audit 2>log &",
    "until kvorumctl endpoint health >/dev/null 2>&1; do kill -0 $!; done",
    String.raw`large() { head -c 500000 /dev/zero | tr '\0' $1; }`,
    "for key in 1 2; do large x | kvorumctl put /large/$key >/dev/null; done",
    'echo "{large: {3: $(large y)}, small: {3: y}}" >keys.yaml',
    "put() { curl -so /dev/null -w '%{http_code}' localhost:2379/v2/keys/$1/a -XPUT -d value=1; }",
    // A changed rate resets the limit.
    ...Object.entries(REQUESTS).flatMap(([name, command], index) => [
      `for p in small large; do kvorumctl limit set prefix /$p/ --bytes ${5000 + index} >/dev/null; done`,
      `${command} >/dev/null`,
      `echo ${name} $(put small) $(put large)`,
    ]),
  ].join("\n");
  const env = minimalEnv({ PATH: `${programs}:${process.env["PATH"]}` });
  const options = { cwd: makeTempDir("byte-limit"), env, timeoutMs: 200_000 };
  const { code, stdout, stderr } = await runInNetns(script, options);
  assert.equal(code, 0, stdout + stderr);
  assert.deepEqual(
    stdout.replaceAll("201", "200").trim().split("\n"),
    Object.keys(REQUESTS).map((name) => `${name} 200 429`),
  );
});
