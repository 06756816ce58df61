/** Sends the metadata of `docs/reference/write-ids.md` by hand, across everything that replaces a member's state. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { KV, Maintenance, PutRequest, PutResponse, toPutRequest } from "@kvorum/proto";
import { ArchiveCommands, waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { readPairs } from "../backup/contents.ts";
import { connect, startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { restore } from "../upgrade/restored-cluster.ts";

const EXPIRED = /the write ID has expired/;
const PREFIX_BYTES = 5;

async function call(member: Member, path: string, metadata: object, message: Uint8Array) {
  const session = connectHttp2(member.clientUrl).on("error", () => undefined);
  try {
    const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
    const stream = session.request({ ...head, ...metadata });
    const headers: IncomingHttpHeaders = {};
    for (const event of ["response", "trailers"]) {
      stream.on(event, (received: object) => Object.assign(headers, received));
    }
    stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
    const body = (await buffer(stream)).subarray(PREFIX_BYTES);
    if (headers["grpc-status"] === "0") return { headers, body };
    const recorded = headers["kvorum-write-recorded"];
    throw Object.assign(new Error(String(headers["grpc-message"])), { recorded });
  } finally {
    session.destroy();
  }
}

async function readPosition(member: Member, id = "?"): Promise<string | undefined> {
  const metadata = { "kvorum-write-id": id };
  const { headers } = await call(member, "/grpc.health.v1.Health/Check", metadata, Buffer.of());
  return headers["kvorum-log-position"] as string | undefined;
}

async function put(member: Member, id: string | undefined, lease = 0n): Promise<number> {
  const metadata = { "kvorum-write-id": id, "kvorum-cluster-id": "resend" };
  const request = PutRequest.encode(toPutRequest({ key: "k", lease }));
  const { body } = await call(member, KV.put.path, metadata, request);
  return PutResponse.decode(body).header!.revision;
}

async function newId(member: Member): Promise<string> {
  return `${await waitFor(() => readPosition(member), "a position")}.${randomUUID()}`;
}

/** Returns the ID of a put that it has sent twice. */
async function putTwice(first: Member, second = first): Promise<string> {
  const id = await newId(first);
  assert.equal(await put(first, id), await put(second, id));
  return id;
}

test("bad metadata writes nothing, and only a recorded error has the trailer", async (t) => {
  const cluster = await startCluster(t, { size: 1 });
  const member = cluster.member(0);
  const id = await newId(member);
  await assert.rejects(put(member, "1"), /malformed kvorum-write-id/);
  await assert.rejects(put(member, undefined), /cluster ID mismatch/);
  await assert.rejects(readPosition(member, id), /is not deduplicated/);
  const future = id.replace(/\.\w+\./, ".ffffff.");
  await assert.rejects(put(member, future), { message: EXPIRED, recorded: undefined });
  await assert.rejects(put(member, id, 1n), { message: /lease not found/, recorded: "true" });
  assert.equal(await connect(t, cluster).kv.get("k"), undefined);
});

test("a result survives a Raft snapshot", async (t) => {
  const flags = { "snapshot-count": "5", "snapshot-catchup-entries": "1" };
  const cluster = await startCluster(t, { size: 3, flags });
  const leader = await cluster.leader();
  const lagging = cluster.members.find((member) => member !== leader)!;
  await lagging.stop();
  const id = await putTwice(leader);
  for (let count = 0; count < 200; count++) await putTwice(leader);
  await lagging.start();
  await lagging.waitForLog("applied snapshot");
  assert.equal(await put(lagging, id), 2);
});

test("an archive replays a write once, and a record does not change the store's hash", async (t) => {
  const location = directoryLocation();
  const cluster = await startCluster(t, { size: 1, flags: { "backup-to": location.url } });
  const [client, leader] = [connect(t, cluster), cluster.member(0)];
  await waitUntilArchived(client, 1);
  await putTwice(leader);
  await putTwice(leader);
  await waitUntilArchived(client, 3);
  assert.deepEqual((await new ArchiveCommands(location).restore()).pairs, await readPairs(client));

  const hash = async () =>
    (await client.call(Maintenance.hash, {}, { endpoint: leader.endpoint })).hash;
  const before = await hash();
  await assert.rejects(put(leader, await newId(leader), 1n), { recorded: "true" });
  assert.equal(await hash(), before);
});

test("a resend crosses no restore and no rescue", async (t) => {
  const cluster = await startCluster(t, { size: 2 });
  const [first, second] = [cluster.member(0), cluster.member(1)];
  const ctl = kvorumctl(cluster.endpoints);
  const file = join(cluster.dir, "snapshot.db");
  await ctl.out("snapshot", "save", file);
  const force = async (): Promise<void> => {
    await first.stop();
    first.flags["force-new-cluster"] = "true";
    await first.start();
  };
  const restoreOffline = async (): Promise<void> => {
    for (const member of cluster.members) {
      await member.kill();
      member.wipe();
      await restore(file, member);
    }
    await cluster.startAll();
  };
  for (const replace of [
    () => ctl.out("snapshot", "restore", "--live", "--yes", "--no-save-previous", file),
    restoreOffline,
    () => second.kill().then(force),
    force,
  ]) {
    const ids = [await putTwice(first), await newId(first)];
    await replace();
    for (const id of ids) await assert.rejects(put(first, id), EXPIRED);
  }
  await putTwice(first);
});
