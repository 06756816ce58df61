/** A password for one cluster never reaches another, whose traffic a relay records. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test, type TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import { ContextRunner } from "./context-runner.ts";
import { startRecordingRelay } from "./recording-relay.ts";

const LOGIN = "root:s3cret";
const SECRET = new RegExp(`s3cret|${btoa(LOGIN)}`);
const [advertisedPort = 0] = await freePorts(1);
const flags = { "bcrypt-cost": "4" };
const [own, other] = await Promise.all([
  Cluster.start({
    size: 1,
    flags: { ...flags, "advertise-client-urls": `http://127.0.0.1:${advertisedPort}` },
  }),
  Cluster.start({ size: 1, flags }),
]);
after(() => Promise.all([own.dispose(), other.dispose()]));
for (const [{ endpoints }, login] of [
  [own, LOGIN],
  [other, "root:other"],
] as const) {
  for (const line of [`user add ${login}`, "auth enable"]) {
    await new ContextRunner().out(`${line} --endpoints=${endpoints}`);
  }
}
const direct = `--endpoints=${own.endpoints} --user=${LOGIN}`;

async function setUp(t: TestContext, port?: number) {
  const relay = await startRecordingRelay(t, other.member(0).clientPort, port);
  const ctl = new ContextRunner();
  await ctl.out(`context add other --endpoints=${relay.endpoint} --user=root:other`);
  const expect = async (
    pattern: RegExp,
    ...args: Parameters<ContextRunner["run"]>
  ): Promise<void> => {
    const { stdout, stderr } = await ctl.run(...args);
    assert.equal(SECRET.test(relay.received()), false, `${args[0]} ${args[2]} sent the password`);
    assert.match(stdout + stderr, pattern);
  };
  return { ctl, expect, foreign: relay.endpoint };
}

test("a shell's login goes to other addresses of its cluster only", async (t) => {
  const { ctl, expect, foreign } = await setUp(t);
  const tunnel = await startRecordingRelay(t, own.member(0).clientPort);
  const shell = `shell ${direct}`;
  await expect(/^OK\n$/, shell, {}, `put a 1 --endpoints=${tunnel.endpoint}`);
  await expect(/does not get the shell's credentials/, shell, {}, `put a 1 --endpoints=${foreign}`);
  await expect(/^OK\n$/, shell, {}, `put a 1 --endpoints=${foreign} --user=root:other`);
  await expect(/are not sent/, shell, {}, `diff a --against=${foreign}`);
  await expect(/context new added/, shell, {}, `context add new --endpoints=${foreign}`);
  assert.doesNotMatch(readFileSync(ctl.file, "utf8"), SECRET);
});

test("a shell's flags and variables stay with the context that it started in", async (t) => {
  const { ctl, expect, foreign } = await setUp(t);
  await ctl.use("own", `--endpoints=${own.endpoints}`);
  const shell = `shell --user=${LOGIN}`;
  await expect(
    /^OK\n$/,
    shell,
    {},
    `KVORUMCTL_CONTEXTS=${ctl.file} kvorumctl put a 1 --context own`,
  );
  await expect(
    /cannot change KVORUMCTL_CONTEXTS/,
    shell,
    {},
    "KVORUMCTL_CONTEXTS=/other kvorumctl put a 1",
  );
  await expect(/add --context=''/, shell, {}, `put a 1 --endpoints=${foreign}`);
  const lines = [
    "put a 1 --context=other",
    "context use other",
    "put a 1",
    "context use own",
    "put a 1",
  ];
  await expect(/^(OK\n.*\n){2}OK\n$/, "shell", { ETCDCTL_USER: LOGIN }, lines.join("\n"));
  await expect(/user name is empty/, shell, {}, `context add own --endpoints=${foreign}\nput a 1`);
});

test("a context's login is not used for other endpoints", async (t) => {
  const { ctl, expect, foreign } = await setUp(t);
  await ctl.use("own", direct);
  await expect(/user name is empty/, `get a --endpoints=${foreign}`);
  await expect(/has no member at/, `get a --context=own --endpoints=${foreign}`);
  await expect(/are not sent/, `diff a --against=${foreign}`);
  await ctl.out(`diff a --against=${own.endpoints}`);
  await ctl.out("put a 1");
  await expect(/user name is empty/, `make-mirror --once ${foreign}`);
  await ctl.use("secure", `--endpoints=https://${foreign} --user=${LOGIN}`);
  await expect(/user name is empty/, `get a --endpoints=http://${foreign}`);
});

test("a login from variables stays with the endpoints from variables", async (t) => {
  const { ctl, expect, foreign } = await setUp(t);
  const env = { ETCDCTL_ENDPOINTS: own.endpoints, ETCDCTL_USER: LOGIN };
  await expect(/conflict/, "get a --context=other", env);
  await expect(/does not save ETCDCTL_USER/, `context add new --endpoints=${foreign}`, env);
  assert.doesNotMatch(readFileSync(ctl.file, "utf8"), SECRET);
  await ctl.out("context add own", env);
  await ctl.out("put a 1 --context=own");
});

test("another cluster at an advertised URL gets no login", async (t) => {
  const { expect } = await setUp(t, advertisedPort);
  for (const command of ["endpoint status", "defrag"]) {
    await expect(/cluster ID mismatch/, `${command} --cluster ${direct}`);
  }
});
