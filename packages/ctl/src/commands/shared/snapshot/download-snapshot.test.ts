import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { test } from "node:test";
import { EtcdError, EtcdErrors, readProvenance, StatusResponse } from "@kvorum/proto";
import type { Session } from "../../../session/session.ts";
import { type DownloadOptions, downloadSnapshot } from "./download-snapshot.ts";

type State =
  | "healthy"
  | "alarmed"
  | "foreign"
  | "silent"
  | "cut off"
  | "lagging"
  | "breaks"
  | "breaks once"
  | "stalls"
  | "corrupts"
  | "denies";

const sha256 = (bytes: Buffer): Buffer => createHash("sha256").update(bytes).digest();

async function hang(signal: AbortSignal): Promise<never> {
  await once(signal, "abort");
  throw EtcdError.from(EtcdErrors.contextCanceled);
}

/** Members that behave like etcd. An endpoint is an index into `states`, and 0 is the leader. */
function fakeSession(states: readonly State[]): Session {
  let applied = 100;
  let snapshots = 0;
  const headerOf = (endpoint: string) => ({
    clusterId: states[Number(endpoint)] === "foreign" ? 0xfn : 0xcn,
    memberId: BigInt(endpoint) + 1n,
    revision: 7,
    raftTerm: 1,
  });
  const status = async (endpoint: string, { signal }: { signal: AbortSignal }) => {
    const state = states[Number(endpoint)];
    if (state === "silent") await hang(signal);
    return StatusResponse.create({
      header: headerOf(endpoint),
      version: "3.7.1",
      leader: 1n,
      raftAppliedIndex: state === "lagging" ? applied++ : Number(endpoint),
      errors: state === "alarmed" ? ["alarm:CORRUPT"] : [],
    });
  };
  const range = async (endpoint: string) => {
    const state = states[Number(endpoint)];
    if (state === "cut off" || state === "lagging") throw EtcdError.from(EtcdErrors.timeout);
    return { header: headerOf(endpoint) };
  };
  async function* snapshot(endpoint: string, { signal }: { signal: AbortSignal }) {
    const state = states[Number(endpoint)];
    if (state === "denies") throw EtcdError.from(EtcdErrors.permissionDenied);
    const image = Buffer.alloc(8192).fill(endpoint, 4096);
    yield { blob: Buffer.from(image.subarray(0, 4096)), remainingBytes: 4096 };
    // The writer holds back the first MiB.
    if (state === "breaks") yield { blob: Buffer.alloc(1024 * 1024), remainingBytes: 4096 };
    if (state === "breaks") throw EtcdError.from(EtcdErrors.stopped);
    if (state === "breaks once" && snapshots++ === 0) throw EtcdError.from(EtcdErrors.stopped);
    if (state === "stalls") await hang(signal);
    yield { blob: image.subarray(4096), remainingBytes: 0 };
    yield { blob: sha256(state === "corrupts" ? Buffer.of(1) : image), remainingBytes: 0 };
  }
  const memberList = async () => ({
    header: headerOf("0"),
    members: states.map((_, i) => ({ ID: BigInt(i + 1), clientURLs: [String(i)] })),
  });
  const createExtraClient = ({ endpoints }: { endpoints: string[] }) => ({
    endpoints,
    maintenance: {
      status: (endpoint = endpoints[0]!, options: { signal: AbortSignal }) =>
        status(endpoint, options),
      snapshot,
    },
    kv: { range: (_: unknown, { endpoint = endpoints[0]! }) => range(endpoint) },
    cluster: { memberList },
  });
  const endpoints = Object.keys(states);
  return {
    client: createExtraClient({ endpoints }),
    createExtraClient,
    endpoints,
  } as unknown as Session;
}

function download(states: readonly State[], options: Partial<DownloadOptions> = {}) {
  const committed: Buffer[] = [];
  const result = downloadSnapshot(fakeSession(states), {
    open: async () => {
      const chunks: Uint8Array[] = [];
      return {
        append: async (data: Uint8Array) => void chunks.push(data),
        commit: async () => void committed.push(Buffer.concat(chunks)),
        close: async () => undefined,
      };
    },
    beforeCommit: async () => undefined,
    canRestart: true,
    requiresQuorum: false,
    stallMs: 200,
    onProgress: () => undefined,
    onWarning: () => undefined,
    ...options,
  });
  return { result, committed };
}

for (const [states, endpoint, isConfirmed] of [
  [["healthy", "healthy", "healthy"], "1", true],
  [["healthy", "alarmed", "cut off"], "0", true],
  [["healthy", "silent", "foreign"], "0", true],
  [["healthy", "breaks", "stalls", "corrupts"], "0", true],
  [["cut off", "cut off"], "1", false],
  [["breaks once"], "0", true],
  [["breaks once", "silent"], "0", true],
] as const) {
  test(`of members that are ${states.join(", ")}, number ${endpoint} provides the snapshot`, async () => {
    const { result, committed } = download(states);
    assert.equal((await result).endpoint, endpoint);
    assert.equal(committed.length, 1);
    const file = committed[0]!;
    assert.deepEqual(file.subarray(4096, -32), Buffer.alloc(4096, endpoint));
    assert.deepEqual(file.subarray(-32), sha256(file.subarray(0, -32)));
    assert.equal(readProvenance(file)?.isConfirmed, isConfirmed);
  });
}

for (const [states, options, message] of [
  [["cut off"], { requiresQuorum: true }, /no quorum confirmed/],
  [["breaks", "cut off"], {}, /no quorum confirmed/],
  [["breaks"], {}, /server stopped/],
  [["lagging"], {}, /lags behind/],
  [["stalls", "stalls"], {}, /sent no data/],
  [["corrupts"], {}, /expected sha256/],
  [["healthy", "breaks"], { canRestart: false }, /server stopped/],
  [["healthy", "denies"], {}, /permission denied/],
  [["foreign", "healthy", "healthy"], {}, /belongs to cluster/],
] as const) {
  test(`nothing is saved from ${states.join(", ")} with ${JSON.stringify(options)}`, async () => {
    const { result, committed } = download(states, options);
    await assert.rejects(result, message);
    assert.deepEqual(committed, []);
  });
}
