/** A read-only context blocks writes to its cluster at any address, and does not affect other clusters. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { after, type TestContext, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { ContextRunner, READ_ONLY } from "./context-runner.ts";

const create = (): Promise<Cluster> => Cluster.create({ size: 1 });
const [prod, sameId, other] = await Promise.all([create(), create(), create()]);
// Clusters bootstrapped with the same flags have the same IDs.
for (const name of ["initial-advertise-peer-urls", "initial-cluster", "initial-cluster-token"]) {
  sameId.member(0).flags[name] = prod.member(0).flags[name] ?? "";
}
after(() => Promise.all([prod, sameId, other].map((cluster) => cluster.dispose())));
await Promise.all([prod, sameId, other].map((cluster) => cluster.startAll()));

interface Tunnel {
  readonly endpoint: string;
  /** "refuse" closes each connection, and "hang" never responds. */
  target: Cluster | "refuse" | "hang";
  connections: number;
}

/** Starts a TCP proxy that gives a cluster a second address, so that comparing endpoints cannot identify it. */
async function openTunnel(t: TestContext, target: Tunnel["target"]): Promise<Tunnel> {
  const sockets: Socket[] = [];
  const track = (socket: Socket): Socket => {
    sockets.push(socket);
    return socket.on("error", () => undefined);
  };
  const server = createServer((socket) => {
    track(socket);
    tunnel.connections++;
    if (tunnel.target === "refuse") socket.destroy();
    if (typeof tunnel.target === "string") return;
    socket.pipe(track(connect(tunnel.target.member(0).clientPort, "127.0.0.1"))).pipe(socket);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const tunnel: Tunnel = { endpoint, target, connections: 0 };
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return tunnel;
}

const endpointsFlag = ({ endpoints }: Cluster): string => `--endpoints=${endpoints}`;

test("writes through another address of a read-only cluster are rejected", async (t) => {
  const ctl = new ContextRunner();
  await ctl.out(`put /app/a 1 ${endpointsFlag(prod)}`);
  await ctl.out(`put /app/a 2 ${endpointsFlag(other)}`);
  await ctl.useProd(endpointsFlag(prod));
  const { endpoint } = await openTunnel(t, prod);
  const readAllKeys = (): Promise<string> => ctl.out("get --prefix / -w json");
  const before = await readAllKeys();
  for (const change of [
    "put a 2",
    "del --prefix /app/",
    "undo /app/a",
    "edit /app/a",
    "cp /app/a /b",
    "lease grant 1m",
    "lock x true",
    "elect x me",
    "lead x -- true",
    "queue add jobs x",
    "barrier hold b",
    "group join g/a",
    "compaction 2",
    "defrag",
    "defrag --cluster",
    "check perf",
    "check datascale",
    "config set history-retention 7d",
    "user add ops --no-password",
    "member add m9 --peer-urls=http://127.0.0.1:1",
    "member invite",
  ]) {
    await ctl.assertRejects(`--endpoints=${endpoint} ${change}`, READ_ONLY);
  }
  for (const address of [
    `http://${prod.endpoints}/`,
    prod.endpoints.replace("127.0.0.1", "localhost"),
    endpoint,
  ]) {
    await ctl.assertRejects("put a 2", READ_ONLY, { ETCDCTL_ENDPOINTS: address });
    await ctl.assertRejects(`make-mirror --once --dest-prefix /copy/ ${address}`, READ_ONLY);
    await ctl.assertRejects(`make-mirror ${endpointsFlag(other)} ${address}`, READ_ONLY);
  }
  const { stdout, stderr } = await ctl.run(`defrag ${endpointsFlag(other)},${endpoint}`);
  assert.match(stdout, new RegExp(`^Finished defragmenting etcd member\\[${other.endpoints}`));
  assert.match(stderr, READ_ONLY);
  assert.equal(await readAllKeys(), before);

  await ctl.out(`get /app/a --endpoints=${endpoint}`);
  await ctl.out(`put a 2 --endpoints=${endpoint} --allow-changes`);
  await ctl.out(`put a 2 --endpoints=${endpoint} --context=`);
  await ctl.out(`put a 2 ${endpointsFlag(other)}`);
  await ctl.out(`make-mirror --once --prefix /app/ --dest-prefix /copy/ ${other.endpoints}`);
});

test("an explicit writable context allows writes only to its own cluster", async (t) => {
  const ctl = new ContextRunner();
  await ctl.useProd(endpointsFlag(prod));
  await ctl.out(`context add admin ${endpointsFlag(prod)}`);
  await ctl.out(`context add test ${endpointsFlag(other)}`);
  await ctl.out("put a 3 --context=admin");
  await ctl.out("put a 3", { KVORUMCTL_CONTEXT: "admin" });
  const mirror = `make-mirror --once --prefix a --dest-prefix b ${(await openTunnel(t, prod)).endpoint}`;
  await ctl.out(`${mirror} --context=admin`);
  await ctl.assertRejects(`${mirror} --context=test`, READ_ONLY);
  await ctl.out("context use test");
  await ctl.assertRejects(`${mirror} --context=prod`, READ_ONLY);
  await ctl.assertRejects(mirror, READ_ONLY);
});

test("an unrelated cluster with the same ID is not protected", async () => {
  const ctl = new ContextRunner();
  const getClusterId = async (cluster: Cluster): Promise<string | undefined> =>
    /"cluster_id":\d+/.exec(await ctl.out(`get a -w json ${endpointsFlag(cluster)}`))?.[0];
  assert.equal(await getClusterId(sameId), await getClusterId(prod));
  await ctl.useProd(endpointsFlag(prod));
  await ctl.out(`put a 1 ${endpointsFlag(sameId)}`);
});

test("the cluster ID is cached, and used while the context's endpoints are unreachable", async (t) => {
  const ctl = new ContextRunner();
  const tunnel = await openTunnel(t, "refuse");
  await ctl.useProd(`--endpoints=${tunnel.endpoint}`);
  await ctl.out(`put a 1 ${endpointsFlag(other)}`);
  tunnel.target = prod;
  // A command does not wait for the ID, so it may exit before the response arrives.
  const isIdCached = (): Promise<boolean> =>
    ctl.out("get a").then(() => existsSync(`${ctl.file}.ids`));
  await waitFor(isIdCached, "the cluster ID to be recorded");
  tunnel.target = "hang";
  await ctl.assertRejects(`put a 1 ${endpointsFlag(prod)}`, READ_ONLY);
  await ctl.out(`put a 1 ${endpointsFlag(other)}`);
  // After a restore, the cluster at the same endpoints has a new ID.
  tunnel.target = other;
  await ctl.assertRejects(`put a 1 ${endpointsFlag(other)}`, READ_ONLY);
  await ctl.out(`put a 1 ${endpointsFlag(prod)}`);
  // The ID must stay out of the contexts file, because release 0.2.0 rejects unknown fields.
  assert.deepEqual(JSON.parse(readFileSync(ctl.file, "utf8")), {
    current: "prod",
    contexts: { prod: { endpoints: [tunnel.endpoint], "read-only": true } },
  });
  writeFileSync(`${ctl.file}.ids`, "damaged");
  await ctl.assertRejects(`put a 1 ${endpointsFlag(other)}`, READ_ONLY);
});

test("only writes open an extra connection, and only if a read-only context exists", async (t) => {
  const ctl = new ContextRunner();
  const [target, prodTunnel] = [await openTunnel(t, other), await openTunnel(t, prod)];
  await ctl.out(`put a 1 --endpoints=${target.endpoint}`);
  assert.equal(existsSync(`${ctl.file}.ids`), false);
  await ctl.useProd(`--endpoints=${prodTunnel.endpoint}`);
  prodTunnel.connections = 0;
  await ctl.out(`get a --endpoints=${target.endpoint}`);
  assert.deepEqual([target.connections, prodTunnel.connections], [2, 0]);
});

test("an explicit context sends nothing to endpoints outside its cluster", async (t) => {
  const ctl = new ContextRunner();
  const unrelated = await openTunnel(t, sameId);
  await ctl.out(`context add up ${endpointsFlag(prod)} --user=ops:secret`);
  await ctl.out(`context add down --endpoints=${(await openTunnel(t, "refuse")).endpoint}`);
  const env = { ETCDCTL_ENDPOINTS: unrelated.endpoint };
  for (const name of ["up", "down"]) {
    await ctl.assertRejects(`del a --context=${name}`, /ETCDCTL_ENDPOINTS and --context=/, env);
  }
  assert.equal(unrelated.connections, 0);
  const flag = `${endpointsFlag(prod)},${other.endpoints} --allow-changes`;
  const conflictError =
    /^Error: --endpoints and KVORUMCTL_CONTEXT=up conflict: .* no member at [^\n]*\n$/;
  await ctl.assertRejects(`del a ${flag}`, conflictError, { KVORUMCTL_CONTEXT: "up" });
  await ctl.out(`get a --context=up --endpoints=http://${prod.endpoints}/`);
});

test("--context accepts a tunnel in --endpoints, but cannot bypass a read-only context", async (t) => {
  const ctl = new ContextRunner();
  await ctl.out(`context add up ${endpointsFlag(other)}`);
  await ctl.out(`context add down --endpoints=${(await openTunnel(t, "refuse")).endpoint}`);
  await ctl.useProd(endpointsFlag(prod));
  const tunnel = `--endpoints=${(await openTunnel(t, other)).endpoint}`;
  for (const name of ["up", "down"]) await ctl.out(`put a 1 --context=${name} ${tunnel}`);
  await ctl.assertRejects(`put a 1 --context=down ${endpointsFlag(prod)}`, READ_ONLY);
});

test("a re-added context stays read-only", async () => {
  const ctl = new ContextRunner();
  await ctl.useProd(endpointsFlag(prod));
  assert.match(
    await ctl.out(`context add prod ${endpointsFlag(prod)}`),
    /stays read-only.*--read-only=false/,
  );
  await ctl.assertRejects("put a 1", READ_ONLY);
  assert.match(
    await ctl.out(`context add prod ${endpointsFlag(prod)} --read-only=false`),
    /no longer/,
  );
  await ctl.out("put a 1");
});

test("diff compares against a context, and --exit-code distinguishes differences from errors", async () => {
  const ctl = new ContextRunner();
  await ctl.useProd(endpointsFlag(prod));
  await ctl.out(`context add test ${endpointsFlag(other)}`);
  await ctl.out("put /d/a 1 --context=test");
  const exitCode = async (line: string) => (await ctl.run(`${line} --exit-code`)).code;
  assert.match(await ctl.out("diff --prefix /d/ --against test"), /\/d\/a/);
  assert.equal(await exitCode("diff /d/ --against test"), 1);
  assert.equal(await exitCode("diff --prefix=/d/ --against prod"), 0);
  const table = "diff /d/ --against test -o table";
  assert.deepEqual(await ctl.run(`${table} --exit-code`), { ...(await ctl.run(table)), code: 1 });
  for (const invalid of [
    "diff /d/ --against 127.0.0.1:1 --command-timeout=200ms",
    "diff /d/ --from 999999",
    "diff /d/ --nosuch",
    "diff /d/ --against=",
    "diff no.db such.db",
  ]) {
    assert.ok(Number(await exitCode(invalid)) > 1, invalid);
  }
});
