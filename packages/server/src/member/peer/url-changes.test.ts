/** The links of member 1 while the URLs of member 2 change. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import type { PeerLink } from "@kvorum/proto";
import { replaceFile } from "../../base/env/file-io.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { createMessage } from "../../consensus/raft/messages.ts";
import { TestCa } from "../../transport/tls/testing/test-ca.ts";
import { ReachedUrls } from "../../store/membership/reached-urls.ts";
import { type PeerFixture, type PeerFixtureOptions, startPeer } from "./testing/peer-fixture.ts";
import { Relay } from "./testing/relay.ts";

const CLOSED_URL = "http://127.0.0.1:1";

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await pause(1);
}

const linkOf = ({ transport }: PeerFixture): PeerLink => transport.links[0]!;
const isListed = (one: PeerFixture): boolean => linkOf(one).canSend && !linkOf(one).unlistedURL;

async function createDirectory() {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  for (const path of ["/data", "/data/member"]) await fs.mkdir(path, 0o700);
  return { fs, read: () => ReachedUrls.read({ fs, log: silentLog }, "/data") };
}

async function connect(options: Partial<PeerFixtureOptions> = {}) {
  const one = await startPeer({ id: 1n, ...options });
  const two = await startPeer({ id: 2n, advertised: [] });
  const old = await Relay.to(two.port);
  one.transport.addPeer(2n, [old.url]);
  await until(() => isListed(one) && old.accepted === 2);
  return { one, two, old };
}

async function assertAllTrafficArrives({ transport }: PeerFixture, { host }: PeerFixture) {
  for (const type of ["MsgHeartbeat", "MsgProp"] as const) {
    assert.deepEqual(transport.send([{ ...createMessage(type, 2n), from: 1n }]), []);
    assert.equal((await host.messages.next()).type, type);
  }
  assert.equal(await transport.peer(2n)!.leaseRenew(7n), 7);
  assert.equal(await transport.peer(2n)!.hasFreeSpace(), true);
  await assert.rejects(transport.peer(2n)!.hashKV({ revision: 0 }), /by the test host/);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from("state"));
  }
  await transport.sendSnapshot(createMessage("MsgSnap", 2n), chunks());
  assert.equal(await host.snapshots.next(), "state");
}

const USELESS_URLS: Record<string, (two: PeerFixture) => Promise<string> | string> = {
  "refuses connections": () => CLOSED_URL,
  "cannot be parsed": () => "no URL",
  "does not speak TLS yet": ({ url }) => url.replace("http:", "https:"),
  "drops all traffic": async ({ port }) =>
    Object.assign(await Relay.to(port), { isBlackholed: true }).url,
  "leads to another member": async () => (await startPeer({ id: 3n })).url,
  "leads to another cluster": async () => (await startPeer({ id: 2n, clusterId: 9n })).url,
};

for (const [name, createUrl] of Object.entries(USELESS_URLS)) {
  test(`the old URL is used, and redialed, while the new one ${name}`, async () => {
    const { one, two, old } = await connect();
    one.transport.addPeer(2n, [await createUrl(two)]);
    await assertAllTrafficArrives(one, two);
    const { accepted } = old;
    old.dropConnections();
    await until(() => old.accepted >= accepted + 2 && linkOf(one).canSend);
    await assertAllTrafficArrives(one, two);
    assert.equal(linkOf(one).unlistedURL, old.url);
  });
}

test("a second update and a reverted one leave the connections alone", async () => {
  const { one, old } = await connect();
  for (const url of [CLOSED_URL, "http://127.0.0.2:1"]) {
    one.transport.addPeer(2n, [url]);
    await until(() => linkOf(one).listedURLError?.includes(new URL(url).host) === true);
  }
  one.transport.addPeer(2n, [old.url]);
  assert.ok(isListed(one));
  assert.equal(old.accepted, 2);
});

test("a new URL that works takes over, and no call in flight fails", async () => {
  const { one, two, old } = await connect();
  const renewal = Promise.withResolvers<number>();
  two.host.leaseRenew = () => renewal.promise;
  const call = one.transport.peer(2n)!.leaseRenew(7n);
  one.transport.addPeer(2n, [two.url]);
  await until(() => isListed(one));
  renewal.resolve(7);
  assert.equal(await call, 7);
  old.isBlackholed = true;
  await assertAllTrafficArrives(one, two);
});

test("a request to an old URL that has gone silent is repeated at the new one", async () => {
  const { one, two, old } = await connect();
  old.isBlackholed = true;
  const request = one.transport.peer(2n)!.hasFreeSpace();
  one.transport.addPeer(2n, [two.url]);
  assert.equal(await request, true);
});

test("the old URL survives a restart, but not the peer's removal", async () => {
  const { read } = await createDirectory();
  const { one, two, old } = await connect({ reached: await read() });
  await one.close();
  const restarted = await startPeer({ id: 1n, reached: await read() });
  restarted.transport.addPeer(2n, [CLOSED_URL]);
  await until(() => linkOf(restarted).canSend);
  await assertAllTrafficArrives(restarted, two);
  assert.equal(restarted.transport.trustedUrl(2n), old.url);
  restarted.transport.removePeer(2n);
  await until(() => two.transport.activeSince(1n) === undefined);
  await restarted.close();
  assert.equal((await read()).get(2n), undefined);
});

test("a corrupt file is ignored", async () => {
  const { fs, read } = await createDirectory();
  for (const text of ["", "null", '{"2":5}', '{"2":"x"}']) {
    await replaceFile(fs, "/data/member", "reached-urls.json", Buffer.from(text));
    assert.equal((await read()).get(2n), undefined);
  }
});

test("a peer is reached at the URL that it advertises, which is not trusted with keys", async () => {
  const one = await startPeer({ id: 1n, reached: await (await createDirectory()).read() });
  const two = await startPeer({ id: 2n });
  one.transport.addPeer(2n, [CLOSED_URL]);
  two.transport.addPeer(1n, [one.url]);
  await until(() => linkOf(one).canSend);
  await assertAllTrafficArrives(one, two);
  assert.equal(one.transport.trustedUrl(2n), undefined);
});

test("once TLS has worked, only an operator can bring back plaintext", async () => {
  const ca = new TestCa();
  const { cert, key } = ca.issue();
  const tls = { cert, key, ca: ca.cert };
  const { read } = await createDirectory();
  const { one, old } = await connect({ tls, reached: await read() });
  const secure = await startPeer({ id: 2n, tls });
  one.transport.addPeer(2n, [secure.url]);
  await until(() => isListed(one));
  await secure.close();
  const assertStaysDown = async (member: PeerFixture): Promise<void> => {
    for (let dials = 0; dials < 3; dials++) {
      member.transport.recordUrls(2n, [old.url], true);
      await member.host.down.next();
    }
    assert.equal(old.accepted, 2);
  };
  await assertStaysDown(one);
  await one.close();
  const restarted = await startPeer({ id: 1n, tls, reached: await read() });
  restarted.transport.addPeer(2n, [secure.url]);
  await assertStaysDown(restarted);
  restarted.transport.addPeer(2n, [old.url]);
  await until(() => isListed(restarted));
});
