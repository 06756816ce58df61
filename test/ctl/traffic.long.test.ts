/** `top`, `client`, `limit` and `protect` on three members with mTLS and auth, and bulk commands that meet their rules. */
import assert from "node:assert/strict";
import { after, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { putOp } from "@kvorum/client";
import { kvorumctl } from "../harness/ctl.ts";
import type { RunResult } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, deploy } from "../soak/deployment.ts";
import { Screen } from "./screen.ts";

const deployment = await deploy({}, { appPrefix: "/app/" });
const { cluster, root, app, endpoints, caFile, appFiles } = deployment;
/** The other members must be discovered. */
const ctl = deployment.ctl.withEndpoints(endpoints[0]!);
after(async () => {
  for (const client of [root, app]) client.close();
  await cluster.dispose();
});

const HOSTILE_KEY = "/app/\u001b[2J\nkey";
const APP_TLS = [`--cacert=${caFile}`, `--cert=${appFiles.certFile}`, `--key=${appFiles.keyFile}`];
const asApp = (...args: string[]): Promise<RunResult> =>
  kvorumctl(endpoints[0]!).run([...APP_TLS, ...args]);

interface Top {
  readonly clients: readonly { readonly user: string; readonly members: readonly string[] }[];
  readonly missing: readonly { readonly member: string }[];
}

/** Reads one key as the user app through the second member, until the test ends. */
function startLoad(t: TestContext): void {
  const client = connect([endpoints[1]!], caFile, appFiles);
  const stop = new AbortController();
  const loop = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      await client.kv.range({ key: HOSTILE_KEY }).catch(() => undefined);
      await sleep(5);
    }
  };
  const running = loop();
  t.after(async () => {
    stop.abort();
    client.close();
    await running;
  });
}

async function fill(prefix: string, count: number): Promise<void> {
  for (let start = 0; start < count; start += 100) {
    const success = Array.from({ length: 100 }, (_, i) => putOp(`${prefix}${start + i}`, "v"));
    await root.kv.txn({ success });
  }
}

function assertFails(result: RunResult, code: number, message: RegExp): void {
  assert.equal(result.code, code, result.stderr);
  assert.match(result.stderr, message);
}

test("top finds a client on a member that is not among the endpoints, in a pipe and live", async (t) => {
  startLoad(t);
  await waitFor(async () => {
    const [first] = (await ctl.json<Top>("top", "--sort=requests")).clients;
    return first?.user === "app" && first.members.includes(cluster.member(1).name);
  }, "app to be ranked first");
  const escaped = String.raw`"/app/\x1b[2J\nkey"`;
  assert.ok((await ctl.out("top")).includes(escaped));
  const own = await asApp("top");
  assert.match(own.stderr, /Without the root role/);
  assert.doesNotMatch(own.stdout, /root at/);

  const screen = new Screen([...ctl.command, `--endpoints=${ctl.endpoints}`, "top"]);
  t.after(() => screen.close());
  await screen.waitForText("3 of 3 members", /^app at 127.0.0.1 .*[▁-█]{3}$/m, escaped);
  t.diagnostic(screen.text);
  screen.press("s");
  await screen.waitForText("sorted by requests");
  screen.press("q");
  assert.equal(await screen.exited, 0);
  screen.assertRestored();
});

test("client kill ends a watch, and a block on its connection covers every member", async (t) => {
  const client = connect([endpoints[2]!], caFile, appFiles);
  t.after(() => client.close());
  const watcher = client.watch({ key: "/app/watched" });
  // The watch fails when its client is blocked or closed.
  watcher[Symbol.asyncIterator]()
    .next()
    .catch(() => undefined);
  const id = await waitFor(async () => {
    const list = await ctl.out("client", "list", "user", "app", "--watches");
    return /^(\S+) .*\n +watches key \/app\/watched$/m.exec(list)?.[1];
  }, "the watch to be listed");
  const report = await ctl.out("client", "kill", "connection", id, "--block=10m");
  assert.match(report, /^Closed \d+ connections? with 1 watcher\.$/m);
  assert.match(report, /^app at 127.0.0.1 is blocked on \S+, \S+, \S+ for /m);
  assertFails(await asApp("put", "/app/k", "v"), 1, /too many requests/);
  assert.match(await ctl.out("block", "unset", "user", "app"), /no longer blocked/);
  assert.equal((await asApp("put", "/app/k", "v")).code, 0);
  assertFails(await ctl.run(["block", "unset", "user", "app"]), 1, /no block matches/);
  assertFails(await ctl.run(["client", "kill", "user", "nobody"]), 1, /no connection matches/);
  assertFails(await asApp("client", "kill", "user", "root"), 1, /permission denied/);
});

test("a bulk copy backs off under a limit, and completes", async () => {
  await fill("/app/from/", 1000);
  await ctl.out("limit", "set", "user", "app", "--requests=2");
  const copy = await asApp("cp", "--prefix", "/app/from/", "/app/to/");
  assertFails(copy, 0, /^The cluster responds with too many requests; slowing down\n$/);
  assert.equal(await ctl.out("count", "/app/to/"), "1000\n");
  assert.match(await ctl.out("limit", "list"), /^user app +enforce +2 +- +\d+ +[1-9]\d* +0$/m);
  await ctl.out("limit", "unset", "user", "app");
  assertFails(await ctl.run(["limit", "unset", "user", "app"]), 1, /user app has no limit/);
});

test("a bulk move out of a protected prefix is refused as a whole", async () => {
  await fill("/app/safe/", 300);
  await ctl.out("protect", "set", "/app/safe/", "--max-deletes=200");
  assert.match(await ctl.out("protect", "list"), /^\/app\/safe\/ +200$/m);
  const move = ["mv", "--prefix", "/app/safe/", "/app/moved/"];
  const refusal =
    /^Error: this deletes 300 keys .*nothing was changed.*--max-deletes 300 --endpoints=/;
  assertFails(await asApp(...move), 1, refusal);
  assertFails(await asApp("del", "--prefix", "/app/safe/", "--dry-run"), 1, refusal);
  assertFails(await asApp("del", "--prefix", "/app/safe/"), 1, /protect/);
  assert.equal(await ctl.out("count", "/app/safe/"), "300\n");
  await ctl.out("protect", "unset", "/app/safe/");
  assert.equal((await asApp(...move)).stdout, "300 keys moved\n");
});

test("a member that is down is named, and no command reports complete success", async (t) => {
  startLoad(t);
  const stopped = cluster.member(2);
  await stopped.kill();
  const missing = new RegExp(`${stopped.name} is missing: connection refused`);
  const top = await ctl.run(["top", "-o", "json"]);
  assertFails(top, 7, missing);
  assert.equal((JSON.parse(top.stdout) as Top).missing[0]?.member, stopped.name);
  assertFails(await ctl.run(["client", "list"]), 7, missing);
  assertFails(await ctl.run(["limit", "list"]), 7, missing);
  const kill = await ctl.run(["client", "kill", "user", "app"]);
  assertFails(kill, 1, new RegExp(`may still be served on ${stopped.name}: connection refused`));
  assert.match(kill.stdout, /^Closed [1-9]/m);
});
