/** Replacements for the functions through which kvorumctl reaches its host. `load-recovery.ts` links them in. */
import { EventEmitter } from "node:events";
import type { RequestOptions } from "node:http";
import { Readable } from "node:stream";
import { toFailure } from "../../../../packages/client/src/diagnostics/errors.ts";
import type * as probes from "../../../../packages/client/src/diagnostics/probe-endpoint.ts";
import type * as signals from "../../../../packages/ctl/src/io/signals.ts";
import type * as workDirectory from "../../../../packages/ctl/src/io/work-directory.ts";
import type * as diskSpace from "../../../../packages/proto/src/disk/disk-space.ts";
import type * as nodeEnv from "../../../../packages/server/src/base/env/node-env.ts";
import { createPrivateDirectory } from "../../../../packages/server/src/base/env/private-directory.ts";
import type * as stores from "../../../../packages/server/src/base/object-store/open-store.ts";
import type * as peers from "../../../../packages/server/src/member/peer/remote-cluster.ts";
import { withBlobFiles } from "../../../../packages/server/src/store/storage/blobs/blob-engine.ts";
import type * as engines from "../../../../packages/server/src/store/storage/engines.ts";
import { MemoryEngines } from "../../../../packages/server/src/store/storage/testing/memory-engine.ts";
import { simGrpc } from "./grpc.ts";
import { getHost } from "./host.ts";

export const loadDialer = (): Promise<object> => Promise.resolve(simGrpc);

export const probeEndpoint: typeof probes.probeEndpoint = (endpoint) =>
  Promise.resolve(
    getHost().findPort(endpoint.target) === undefined
      ? toFailure(endpoint, {
          reason: "connectionRefused",
          text: "connection refused",
          isTransient: true,
        })
      : undefined,
  );

export const trapSignals: typeof signals.trapSignals = () => ({
  signal: new AbortController().signal,
  interrupted: new Promise(() => {}),
  release: () => {},
  [Symbol.dispose]: () => {},
});

export const withWorkDirectory: typeof workDirectory.withWorkDirectory = async (_, work) => {
  const { fs } = getHost();
  const directory = `/tmp/${randomBytes(8).toString("hex")}`;
  await createPrivateDirectory(fs, directory);
  try {
    return await work(directory);
  } finally {
    await fs.remove(directory);
  }
};

/** A file system without a size, which `FreeSpaceGuard` does not limit. */
export const measureDisk: typeof diskSpace.measureDisk = () =>
  Promise.resolve({ freeBytes: 0, totalBytes: 0 });

export const createNodeEnv: typeof nodeEnv.createNodeEnv = () => getHost();

export const openObjectStore: typeof stores.openObjectStore = (url) =>
  Promise.resolve(getHost().openArchive(url.text));

export const queryRemoteCluster: typeof peers.queryRemoteCluster = (_dialer, url) => {
  const member = getHost().findPort(url)?.member;
  if (member === undefined) return Promise.reject(new Error("connection refused"));
  return Promise.resolve({ clusterId: member.identity.clusterId, members: member.core.members });
};

export const createEngines: typeof engines.createEngines = ({ clock, fs }) =>
  withBlobFiles(new MemoryEngines(fs), { clock, fs });

/** Only one command runs at a time. */
export const tryLock: typeof engines.tryLock = async (path) => {
  const { fs } = getHost();
  await createPrivateDirectory(fs, path);
  return () => fs.remove(path);
};

export const randomBytes = (count: number): Buffer => Buffer.from(getHost().random.bytes(count));

/** The only paths that kvorumctl checks by itself are data directories. */
export const existsSync = (path: string): boolean => /^\/\w+\/data$/.test(path);

export const statSync = (path: string): object | undefined =>
  existsSync(path) ? { isDirectory: () => true } : undefined;

export function setTimeout<T>(
  delayMs: number,
  value?: T,
  { signal }: { readonly signal?: AbortSignal } = {},
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new DOMException("aborted", "AbortError"));
    if (signal?.aborted === true) return abort();
    signal?.addEventListener("abort", abort);
    getHost().clock.setTimer(delayMs, () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
  });
}

export function request(
  { host: name, path, signal }: RequestOptions,
  onResponse: (response: Readable) => void,
): EventEmitter {
  const host = getHost();
  const events = new EventEmitter();
  const fail = (): void => void events.emit("error", new Error("no response"));
  const end = (): void => {
    const port = host.findPort(name ?? "");
    if (port === undefined) return fail();
    const socket = new EventEmitter();
    events.emit("socket", socket);
    socket.emit("connect");
    signal?.addEventListener("abort", fail);
    port.get(path ?? "/", ({ statusCode, text, date }) =>
      onResponse(Object.assign(Readable.from([text]), { statusCode, headers: { date }, socket })),
    );
  };
  return Object.assign(events, { end });
}
