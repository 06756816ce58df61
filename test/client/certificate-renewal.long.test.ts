/** Renews certificates under a writer, a watch and a lock, on three members with mTLS and authentication. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { type Client, createClient, Mutex } from "@kvorum/client";
import { goTools } from "../harness/go-tools.ts";
import { InitCluster, loopbackUrl } from "../harness/init-cluster.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import { startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor, waitForMore } from "../harness/wait-for.ts";
import { connect } from "./connect.ts";
import { countClosed, startMutualTls } from "./mutual-tls.ts";

/** Returns a function that stops the application, and checks that it has seen no failure, gap or duplicate. */
async function startApplication(client: Client): Promise<() => Promise<void>> {
  const session = await client.session({ ttlSeconds: 10 });
  const mutex = new Mutex(session, "lock");
  await mutex.lock();
  await client.kv.deleteRange({ key: "k" });
  const watcher = client.watch({ key: "k" });
  await watcher.next();
  const state = { isRunning: true, puts: 0, events: 0 };
  const write = async (): Promise<void> => {
    for (; state.isRunning; state.puts++) await client.kv.put({ key: "k" });
  };
  const watch = async (): Promise<void> => {
    for await (const { kv } of watcher.events()) assert.equal(kv?.version, ++state.events);
  };
  const [writing, watching] = [write(), watch()];
  return async () => {
    await waitForMore(() => state.puts, 5, "puts");
    state.isRunning = false;
    await writing;
    await waitFor(() => state.events === state.puts, "every event");
    watcher.cancel();
    await watching;
    assert.equal(mutex.signal.aborted, false);
    await session.close();
  };
}

const etcd = await goTools("etcd");

for (const kind of ["kvorum", "etcd"] as const) {
  test(`a certificate from a callback expires and is renewed on ${kind}`, {
    skip: kind === "etcd" && etcd.skip,
  }, async (t) => {
    const { cluster, ca } = await startMutualTls(t, { size: 3, kind });
    const expiresAt = Date.now() + 6000;
    let pair = ca.issue({ commonName: "root", days: 1, startMs: expiresAt - 24 * 3600_000 });
    const tls = { getCertificates: () => ({ ca: ca.cert, ...pair }), reloadIntervalMs: 100 };
    const client = connect(t, cluster, { tls });
    const stop = await startApplication(client);
    await waitFor(() => Date.now() > expiresAt + 1000, "the expiry");
    const late = connect(t, cluster, {
      tls: { ...tls, reloadIntervalMs: Infinity },
      failFast: true,
    });
    await assert.rejects(late.kv.get("k"), ({ cause }: Error) =>
      String(cause).includes("client certificate expired"),
    );

    const closed = countClosed(t);
    for (let round = 1; round <= 5; round++) {
      pair = ca.issue({ commonName: "root" });
      await waitFor(() => closed() >= 3 * round, "the old connections to close");
    }
    await waitFor(() => late.kv.get("k"), "a reconnect to load the certificate");
    await stop();
    for (const member of cluster.members) await member.kill();
    await cluster.startAll();
    await client.kv.get("k");
  });
}

test("a certificate is renewed over slow links while a member is frozen", async (t) => {
  const { cluster, ca } = await startMutualTls(t, { size: 3 });
  const endpoints: string[] = [];
  for (const { clientPort: port } of cluster.members) {
    const relay = await startLinkRelay({ host: "127.0.0.1", port }, { roundTripMs: 300 });
    t.after(() => relay.close());
    endpoints.push(`127.0.0.1:${relay.port}`);
  }
  let pair = ca.issue({ commonName: "root" });
  const tls = { ca: ca.cert, getCertificates: () => pair, reloadIntervalMs: 100 };
  const stop = await startApplication(connect(t, cluster, { endpoints, tls }));
  const closed = countClosed(t);
  cluster.member(0).pause();
  pair = ca.issue({ commonName: "root" });
  await waitFor(() => closed() >= 2, "the connections to the other members to close");
  cluster.member(0).resume();
  await waitFor(() => closed() >= 3, "the last connection to close");
  await stop();
});

test("a CA rotation finishes under an application and a running kvorumctl", async (t) => {
  const cluster = await InitCluster.start(t);
  const { host } = cluster;
  const ports = [
    host.clientPort,
    (await cluster.invite("m2")).client,
    (await cluster.invite("m3")).client,
  ];
  const endpoints = ports.map(loopbackUrl);
  await host.ctl("user", "add", "app", "--no-password");
  await host.ctl("user", "grant-role", "app", "root");
  const issue = () => host.ctl("cert", "issue", "app", "--output-dir=app", "--force");
  await issue();
  const [caFile, certFile, keyFile] = ["ca", "app", "app-key"].map((name) =>
    join(host.dir, `app/${name}.pem`),
  );
  await using client = createClient({ endpoints, tls: { caFile, certFile, keyFile } });
  const stop = await startApplication(client);
  const [node = "", ...args] = launcher("kvorumctl");
  const flags = [
    `--endpoints=${endpoints.join()}`,
    `--cacert=${caFile}`,
    `--cert=${certFile}`,
    `--key=${keyFile}`,
  ];
  const watch = startCommand(node, [...args, ...flags, "watch", "step", "--rev=1"]);
  t.after(() => watch.kill());
  let printed = "";
  watch.stdout!.on("data", (chunk) => (printed += String(chunk)));
  const announce = async (value: string): Promise<void> => {
    await client.kv.put({ key: "step", value });
    await waitFor(() => printed.includes(value), `kvorumctl to print ${value}`);
  };
  await announce("before");

  await host.ctl("cert", "rotate-ca");
  await assert.rejects(host.ctl("cert", "rotate-ca", "--finish"), /app at 127/);
  await issue();
  await waitFor(() => host.ctl("cert", "rotate-ca", "--finish"), "the clients to move", {
    intervalMs: 2000,
    timeoutMs: 60_000,
  });
  for (const name of ["m1", "m2", "m3"]) await cluster.restart(name);
  await announce("after");
  await stop();
});
