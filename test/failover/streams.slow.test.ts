/** Tests that low bandwidth causes no failover, and that an idle watch resumes after a compaction. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { toText } from "@kvorum/client";
import { connect, startCluster } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { type LinkShape, startLinkRelay } from "../harness/link-relay.ts";
import { waitFor } from "../harness/wait-for.ts";

const relayTo = (cluster: Cluster, shape: LinkShape) =>
  startLinkRelay({ host: "127.0.0.1", port: cluster.member(0).clientPort }, shape);

test("a large write on a thin link is sent once, and a watch receives it there", async (t) => {
  const cluster = await Cluster.create({ size: 1 });
  after(() => cluster.dispose());
  const certificates = new ClusterCertificates(cluster.dir);
  const { flags, endpoint } = cluster.member(0);
  const { certFile, keyFile } = certificates.ca.issueFiles(cluster.dir, "member");
  const url = `https://${endpoint}`;
  Object.assign(flags, {
    "cert-file": certFile,
    "key-file": keyFile,
    "listen-client-urls": url,
    "advertise-client-urls": url,
  });
  await cluster.startAll();
  const shape = { roundTripMs: 100, bitsPerSecond: 2e6 };
  const relays = [await relayTo(cluster, shape), await relayTo(cluster, shape)];
  t.after(() => Promise.all(relays.map((relay) => relay.close())));
  const endpoints = relays.map(({ port }) => `127.0.0.1:${port}`);
  const client = connect(t, cluster, {
    endpoints,
    tls: certificates.rootTls(),
    probeIntervalMs: 250,
    commandTimeoutMs: 0,
  });
  let wasHedged = false;
  const onOutcomeUnknown = () => void (wasHedged = true);
  await client.kv.put(
    { key: "k", value: Buffer.alloc(1e6) },
    { retry: "repeatable", onOutcomeUnknown },
  );
  assert.equal(wasHedged, false);
  // A watch that moved whenever a probe is queued behind this event would never receive it.
  const signal = AbortSignal.timeout(60_000);
  const { value } = await client.watch({ key: "k", startRevision: 1, signal }).events().next();
  assert.equal(value?.kv?.value.length, 1e6);
});

test("an idle watch resumes elsewhere after a compaction of other keys", async (t) => {
  const cluster = await startCluster(t, { size: 1 });
  const relay = await relayTo(cluster, { roundTripMs: 0 });
  const { endpoint, clientUrl } = cluster.member(0);
  const [direct, relayed] = [connect(t, cluster), `127.0.0.1:${relay.port}`];
  const client = connect(t, cluster, { endpoints: [relayed] });
  const watcher = client.watch({ key: "idle" });
  await watcher.next();
  const next = watcher.next();
  for (let count = 0; count < 5; count++) await direct.kv.put({ key: "other" });
  await direct.kv.compact({ revision: 6 });
  client.setEndpoints([relayed, endpoint]);
  const hasProgress = async (): Promise<boolean> =>
    /^grpc_server_msg_sent_total\{grpc_method="Watch".*etcdserverpb.* [2-9]$/m.test(
      await (await fetch(`${clientUrl}/metrics`)).text(),
    );
  await waitFor(hasProgress, "a progress response", { intervalMs: 250 });
  await client.kv.get("idle", { endpoint: relayed });
  await relay.close();
  await direct.kv.put({ key: "idle", value: "changed" });
  assert.equal(toText((await next).value?.events[0]?.kv?.value), "changed");
});
