/** Adds up the partial sums that a member computes from its metadata. */
import type { CallOptions, Client } from "@kvorum/client";
import {
  EtcdError,
  EtcdErrors,
  SpaceUsage,
  toBuffer,
  type UsageScanRequest,
  type UsageScanResponse,
  type UsageSum,
} from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { DirectorySplitter } from "./directories.ts";
import type { Usage, UsageQuery, UsageSummary } from "./usage.ts";

const UINT32_MAX = 2 ** 32 - 1;
const TIMER_MS_MAX = 2 ** 31 - 1;
/** Sorts after every byte, so that a directory follows its contents. */
const AFTER_CONTENTS = "\u0100";

/** The name has one character per byte. */
type Sum = Required<Omit<Usage, "name">> & { readonly name: string };

const emptySum = (name: string, { isDirectory = false } = {}): Sum => ({
  name,
  isDirectory,
  keys: 0,
  bytes: 0,
  modRevision: 0,
  oldVersions: 0,
  oldBytes: 0,
});

function add(sum: Sum, part: UsageSum): void {
  sum.keys += part.keys;
  sum.bytes += part.bytes;
  sum.oldVersions += part.oldVersions;
  sum.oldBytes += part.oldBytes;
  sum.modRevision = Math.max(sum.modRevision, part.modRevision);
}

const position = ({ name, isDirectory }: Sum): string =>
  isDirectory ? name + AFTER_CONTENTS : name;
const byName = (a: Sum, b: Sum): number => (a.name < b.name ? -1 : 1);
const bySize = (a: Sum, b: Sum): number =>
  b.bytes - a.bytes || (position(a) < position(b) ? -1 : 1);

/** The timeout applies to each response, so that it does not limit the size of the store. */
async function* streamSums(
  client: Pick<Client, "stream">,
  request: UsageScanRequest,
  { timeoutMs = 0, ...options }: CallOptions,
): AsyncGenerator<UsageScanResponse> {
  const stalled = new AbortController();
  using timer =
    timeoutMs > 0
      ? setTimeout(() => stalled.abort(), Math.min(timeoutMs, TIMER_MS_MAX))
      : undefined;
  const signal =
    options.signal === undefined
      ? stalled.signal
      : AbortSignal.any([options.signal, stalled.signal]);
  try {
    for await (const response of client.stream(SpaceUsage.scan, request, {
      ...options,
      signal,
      timeoutMs: 0,
    })) {
      yield response;
      timer?.refresh();
    }
  } catch (error) {
    throw stalled.signal.aborted ? EtcdError.from(EtcdErrors.contextDeadlineExceeded) : error;
  }
}

/** Rejects with Unimplemented on etcd. `onProgress` receives the versions scanned so far. */
export async function scanUsage(
  client: Pick<Client, "stream">,
  query: UsageQuery & { readonly oldVersions: boolean },
  options: CallOptions,
  onProgress?: (versions: number) => void,
): Promise<UsageSummary> {
  const { depth, top, oldVersions } = query;
  const splitter = new DirectorySplitter(query.prefix, query.separator);
  const [prefix, separator] = [toBytes(query.prefix), toBytes(query.separator)];
  const limits = { depth: Math.min(depth, UINT32_MAX), topKeys: Math.min(top ?? 0, UINT32_MAX) };
  const request = { prefix, separator, oldVersions, ...limits };
  const total = emptySum(prefix.toString("latin1"), { isDirectory: true });
  const [directories, keys] = [new Map<string, Sum>(), new Map<string, Sum>()];
  const addTo = (sums: Map<string, Sum>, part: UsageSum, end?: number): void => {
    const name = toBuffer(part.name).toString("latin1", 0, end);
    const create = (): Sum => emptySum(name, { isDirectory: sums === directories });
    add(sums.getOrInsertComputed(name, create), part);
  };
  let revision = 0;
  for await (const response of streamSums(client, request, options)) {
    for (const part of response.directories) {
      add(total, part);
      for (const end of splitter.ends(part.name, depth)) addTo(directories, part, end);
    }
    for (const part of response.keys) addTo(keys, part);
    revision = response.revision;
    onProgress?.(response.scanned);
  }
  const parts = [...directories.values(), ...keys.values()].sort(
    top === undefined ? byName : bySize,
  );
  const toUsage = (sum: Sum): Usage => ({ ...sum, name: Buffer.from(sum.name, "latin1") });
  return { revision, total: toUsage(total), parts: parts.slice(0, top).map(toUsage) };
}
