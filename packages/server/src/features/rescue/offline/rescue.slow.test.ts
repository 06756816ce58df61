import assert from "node:assert/strict";
import { test } from "node:test";
import { AuthUserAddRequest, toPutRequest } from "@kvorum/proto";
import { ANONYMOUS } from "../../../store/auth/caller.ts";
import { readFile, withFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { FaultFileSystem, MUTATING_KINDS } from "../../../base/env/testing/fault-file-system.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { checkNotFenced } from "../../../member/bootstrap/fence.ts";
import { MemoryEngines } from "../../../store/storage/testing/memory-engine.ts";
import { encodeRaftRequest, type RaftRequest } from "../../../store/state/raft-request.ts";
import { appendCommitted } from "../../../consensus/wal/testing/append-committed.ts";
import { summarizeEntry } from "../dropped-entries.ts";
import { openWal } from "../../../consensus/wal/open-wal.ts";
import { listSegments } from "../../../consensus/wal/segment-files.ts";
import { readWal } from "../../../consensus/wal/wal-reader.ts";
import {
  etcdSnapshot,
  RestoreHost,
} from "../../../member/snapshot-restore/testing/restore-host.ts";
import type { ProbePeer, ProbeResult } from "./require-members-stopped.ts";
import { findSurvivors, type RecoverableData } from "./find-survivors.ts";
import type { RescueDeps } from "../../../store/state/opened-directory.ts";
import { rescueNewest } from "./rescue.ts";

const locations = ["m0", "m1"].map((name) => ({
  dataDir: `/${name}`,
  walDir: `/${name}/member/wal`,
}));
const noPeers: ProbePeer = async () => undefined;

/** Sets up the stopped members m0 and m1 of a three-member cluster. */
async function setUpTwoSurvivors(): Promise<RestoreHost> {
  const host = await RestoreHost.withSnapshot(etcdSnapshot());
  const urls = ["http://10.0.0.1:2380", "http://10.0.0.2:2380", "http://10.0.0.3:2380"];
  const initialCluster = urls.map((url, i) => `m${i}=${url}`).join(",");
  for (const [i, { dataDir }] of locations.entries()) {
    const initialAdvertisePeerUrls = [urls[i]!];
    await host.restore({ name: `m${i}`, dataDir, initialCluster, initialAdvertisePeerUrls });
  }
  return host;
}

const find = (deps: RescueDeps, probe = noPeers): Promise<RecoverableData> =>
  findSurvivors(deps, locations, probe);

/** Lists every file with its checksum. */
async function checksumFiles(fs: FileSystem, path: string): Promise<string[]> {
  if ((await fs.stat(path)).kind !== "directory") {
    return [`${path} ${crc32c(await readFile(fs, path))}`];
  }
  const names = await fs.readdir(path);
  return (await Promise.all(names.map((name) => checksumFiles(fs, `${path}/${name}`)))).flat();
}

test("a rescue leaves the newest member as the only one and fences the other survivor", async () => {
  const deps = await setUpTwoSurvivors();
  const before = await checksumFiles(deps.env.fs, "/m0");
  const recoverable = await find(deps);
  assert.deepEqual(await checksumFiles(deps.env.fs, "/m0"), before);
  const [newest, other] = recoverable.survivors;
  assert.deepEqual([newest.revision, newest.members.length, recoverable.lost.length], [7, 3, 1]);

  await rescueNewest(deps, recoverable, noPeers);
  const after = await find(deps);
  assert.deepEqual(
    after.survivors[0].members.map(({ name }) => name),
    [newest.self.name],
  );
  assert.ok(after.survivors[0].hasRemoved(other!.self.id));
  const { fs } = deps.env;
  await checkNotFenced(fs, newest.dataDir);
  await assert.rejects(checkNotFenced(fs, other!.dataDir), {
    name: "StartError",
    message:
      /^the cluster was rescued without this member \(\/m1\): m0 \(\w+\) became the only member at 2/,
  });
});

/** Ends the rescue after `n` changes to files. Resolves to true if it needs no more. */
function interruptRescue(
  host: RestoreHost,
  recoverable: RecoverableData,
  n: number,
): Promise<boolean> {
  let changes = 0;
  return new Promise((resolve, reject) => {
    const fs = new FaultFileSystem(host.env.fs, ({ kind }) => {
      const isLast = MUTATING_KINDS.has(kind) && changes++ === n;
      return isLast ? { kind: "last", act: () => resolve(false) } : undefined;
    });
    const faultyDeps = { env: { ...host.env, fs }, engines: new MemoryEngines(fs) };
    rescueNewest(faultyDeps, recoverable, noPeers).then(() => resolve(true), reject);
  });
}

test("rerunning a rescue completes it, wherever it was interrupted", async () => {
  let isDone = false;
  for (let n = 0; !isDone; n++) {
    const host = await setUpTwoSurvivors();
    isDone = await interruptRescue(host, await find(host), n);
    const rerun = await find(host);
    assert.equal(rerun.survivors[0].self.name, "m0", `after ${n} changes`);
    const [{ members }, other] = rerun.survivors;
    const maySplitBrain = members.length === 1 && other?.fenceReason === undefined;
    assert.ok(!maySplitBrain, `there could be two clusters after ${n} changes`);
    await rescueNewest(host, rerun, noPeers);
    const { survivors } = await find(host);
    assert.equal(survivors[0].members.length, 1, `after ${n} changes`);
    assert.ok(survivors[1]?.fenceReason !== undefined, `after ${n} changes`);
    const { content } = await readWal(host.env.fs, survivors[0].walDir);
    const removed = content.entries.filter(({ type }) => type === "EntryConfChange");
    assert.equal(removed.length, 2, `each other member is removed once, after ${n} changes`);
  }
});

const encode = (kind: RaftRequest["kind"], message: object): Uint8Array =>
  encodeRaftRequest(1n, { kind, message, caller: ANONYMOUS } as RaftRequest);

/** Both logs end in a put, an entry that cannot be decoded, and two more requests. */
async function setUpBadEntry(): Promise<{ host: RestoreHost; bad: number }> {
  const host = await setUpTwoSurvivors();
  const put = encode("put", toPutRequest({ key: "k", value: "secret" }));
  const user = AuthUserAddRequest.create({ name: "alice", hashedPassword: "secret" });
  const requests = [put, Buffer.of(0x22, 9, 0), put, encode("authUserAdd", user)];
  let first = 0;
  for (const { walDir } of locations) first = await appendCommitted(host.env, walDir, requests);
  return { host, bad: first + 1 };
}

test("entries are dropped only on request, and are listed without their secrets", async () => {
  const { host, bad } = await setUpBadEntry();
  const findFrom = (index?: number) => findSurvivors(host, locations, noPeers, index);
  const advice = new RegExp(`log entry ${bad} in /m0 cannot be decoded: .* --drop-from ${bad}"`);
  await assert.rejects(findFrom(), advice);
  await assert.rejects(findFrom(bad + 1), advice);
  await assert.rejects(findFrom(0), /\/m0 has applied entry 0, so nothing needs to be dropped/);
  const intact = await setUpTwoSurvivors();
  await assert.rejects(findSurvivors(intact, locations, noPeers, bad), /the newest log ends at/);
  const { dropped } = (await findFrom(bad)).survivors[0];
  assert.deepEqual(
    dropped?.map(({ index, kind, subject }) => [index - bad, kind, subject]),
    [
      [0, "undecodable", undefined],
      [1, "put", "k"],
      [2, "authUserAdd", "alice"],
    ],
  );
  assert.doesNotMatch(JSON.stringify(dropped), /secret/);
});

test("rerunning a rescue that drops entries completes it, wherever it was interrupted", async () => {
  let isDone = false;
  for (let n = 0; !isDone; n++) {
    const { host, bad } = await setUpBadEntry();
    const findFromBad = () => findSurvivors(host, locations, noPeers, bad);
    isDone = await interruptRescue(host, await findFromBad(), n);
    await rescueNewest(host, await findFromBad(), noPeers);
    const { entries, hardState } = (await readWal(host.env.fs, locations[0]!.walDir)).content;
    assert.deepEqual(
      entries.filter(({ index }) => index >= bad - 1).map((entry) => summarizeEntry(entry).kind),
      ["put", "revisionBump", "memberChange", "memberChange"],
      `after ${n} changes`,
    );
    assert.equal(hardState.commit, bad + 2);
  }
});

/** The log of m0 ends in a committed put and an uncommitted one, after which its file is cut. */
async function setUpCutLog(): Promise<{ host: RestoreHost; lost: number }> {
  const host = await setUpTwoSurvivors();
  const { walDir } = locations[0]!;
  const data = encode("put", toPutRequest({ key: "k", value: "v" }));
  const lost = (await appendCommitted(host.env, walDir, [data])) + 1;
  const {
    wal,
    hardState: { term },
  } = await openWal(host.env, walDir);
  await wal.append({ entries: [{ type: "EntryNormal", index: lost, term, data }] }, { sync: true });
  const size = wal.bytes - 1000;
  await wal.close();
  const [segment] = await listSegments(host.env.fs, walDir);
  await withFile(host.env.fs, segment!.path, { access: "read-write" }, (file) =>
    file.truncate(size),
  );
  return { host, lost };
}

test("a rescue keeps the committed entries of a damaged log on request, wherever it was interrupted", async () => {
  let isDone = false;
  for (let n = 0; !isDone; n++) {
    const { host, lost } = await setUpCutLog();
    const findAlone = (index?: number) => findSurvivors(host, [locations[0]!], noPeers, index);
    await assert.rejects(
      findAlone(),
      new RegExp(`ends within a record.* --drop-from ${lost} /m0"`),
    );
    isDone = await interruptRescue(host, await findAlone(lost), n);
    await rescueNewest(host, await findAlone(lost), noPeers);
    const { entries } = (await readWal(host.env.fs, locations[0]!.walDir)).content;
    assert.deepEqual(
      entries.map((entry) => summarizeEntry(entry).kind),
      ["put", "revisionBump", "memberChange", "memberChange"],
      `after ${n} changes`,
    );
  }
});

test("a rescue is rejected while members are still running", async () => {
  const deps = await setUpTwoSurvivors();
  const { clusterId } = (await find(deps)).survivors[0];
  const running =
    (...hosts: string[]) =>
    async (url: string): Promise<ProbeResult> =>
      hosts.some((host) => url.includes(host)) ? { clusterId } : undefined;
  await assert.rejects(find(deps, running("0.3:")), {
    message:
      "members are still running (m2 at http://10.0.0.3:2380): stop them and pass their data directories too",
  });
  await assert.rejects(
    find(deps, running("0.3:", "0.2:")),
    /^ValueError: the cluster still has a quorum/,
  );
  await assert.rejects(
    find(deps, async () => "unknown"),
    /a server at http:\S+, the peer URL of m\d, requires a client certificate/,
  );
  await find(deps, async () => ({ clusterId: 1n }));
});

test("a corrupt directory is reported, and the rescue uses the others", async () => {
  const deps = await setUpTwoSurvivors();
  const { fs } = deps.env;
  const [name = ""] = await fs.readdir("/m0/member/wal");
  const file = await fs.open(`/m0/member/wal/${name}`, { access: "read-write" });
  await file.write(Buffer.alloc(600, 1), 0);
  await file.close();
  const { damaged, survivors } = await find(deps);
  assert.equal(survivors[0].self.name, "m1");
  assert.equal(damaged.length, 1);
  assert.match(damaged[0]!.reason, /^\/m0\/member\/wal\/\S+\.wal: corrupt at/);
});
