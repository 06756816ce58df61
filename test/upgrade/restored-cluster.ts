/** Restores a cluster with a bumped revision, and compares the hashes of members that run different releases. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { HashKVRequest, HashKVResponse } from "@kvorum/proto";
import { createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";

const BUMP = ["--bump-revision=1000000", "--mark-compacted"];

async function saveSnapshot(command: readonly string[]): Promise<string> {
  const source = await Cluster.start({ size: 1, command });
  const ctl = kvorumctl(source.endpoints);
  const file = join(source.dir, "snapshot.db");
  await ctl.out("put", "kept", "before");
  await ctl.out("snapshot", "save", file);
  await source.dispose();
  return file;
}

export async function restore(file: string, { flags }: Member, bump = BUMP): Promise<void> {
  const names = ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"];
  const options = [...names, "initial-cluster-token"].map((name) => `--${name}=${flags[name]}`);
  const ctl = kvorumctl("");
  await ctl.out("snapshot", "restore", file, ...options, ...bump);
}

/** Requests a member's hash over the peer API, as the leader does. */
async function hashForPeers({ peerUrl }: Member, revision: number): Promise<HashKVResponse> {
  const body = HashKVRequest.encode(HashKVRequest.create({ revision }));
  const response = await fetch(`${peerUrl}/members/hashkv`, { method: "POST", body });
  assert.equal(response.status, 200);
  return HashKVResponse.decode(new Uint8Array(await response.arrayBuffer()));
}

export async function compareRestored(
  from: readonly string[],
  to: readonly string[],
): Promise<void> {
  const file = await saveSnapshot(from);
  const cluster = await Cluster.create({ size: 2, command: to });
  const client = createClient({ endpoints: cluster.endpoints.split(",") });
  try {
    for (const member of cluster.members) await restore(file, member);
    cluster.member(0).command = from;
    await cluster.startAll();
    const { header } = await client.kv.put({ key: "kept", value: "after" });
    const revision = header?.revision ?? 0;
    const hashes = cluster.members.map((member) =>
      waitFor(() => hashForPeers(member, revision), `${member.name} to reach revision ${revision}`),
    );
    const [one, other] = await Promise.all(hashes);
    assert.equal(one?.hash, other?.hash);
    assert.equal(one?.compactRevision, other?.compactRevision);
  } finally {
    client.close();
    await cluster.dispose();
  }
}
