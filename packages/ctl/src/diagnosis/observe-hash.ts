/** Reads a member's hash. The member reads every value for it, and sends nothing until it has finished. */
import { kvorumctl } from "../advice/suggested-command.ts";
import { humanizeBytes } from "../go/humanize.ts";
import { hashSeconds } from "./data-advice.ts";
import { type HistoryHash, type MemberState, type Observation, valueOf } from "./observations.ts";
import { NO_RESPONSE, type Prober } from "./prober.ts";
import { pause, SLOW_POLL_MS } from "../io/pause.ts";

/** A busy host can miss one status request. */
const FAILED_POLLS_MAX = 3;

export interface HashTarget {
  readonly revision: number;
  /** True if all members were at `revision`. */
  readonly isQuiet: boolean;
  /** False if the hash is not worth more than the command timeout. */
  readonly waitsForHash: boolean;
}

/** Unless the user has set a timeout, it grows with the store, and the wait ends early if the member stops responding. */
export async function observeHash(
  { endpoint, status }: MemberState,
  { revision, isQuiet, waitsForHash }: HashTarget,
  prober: Pick<Prober, "probe">,
): Promise<Observation<HistoryHash>> {
  const bytes = valueOf(status)?.dbSizeInUse ?? 0;
  const ended = new AbortController();
  const { signal } = ended;
  const responds = async (): Promise<boolean> =>
    "value" in
    (await prober.probe(endpoint, (client, options) =>
      client.maintenance.status(endpoint, options),
    ));
  const waitForSilence = async (): Promise<undefined> => {
    for (
      let failures = 0;
      failures < FAILED_POLLS_MAX;
      failures = (await responds()) ? 0 : failures + 1
    ) {
      await pause(SLOW_POLL_MS, signal);
    }
  };
  let timeoutMs = 0;
  const hashing = prober.probe(
    endpoint,
    async (client, options): Promise<HistoryHash> => {
      const isExtended = waitsForHash && options.renewsTimeout === true;
      timeoutMs = (options.timeoutMs ?? 0) + (isExtended ? hashSeconds(bytes) * 1000 : 0);
      const hashAt = (at: number) =>
        client.maintenance.hashKV(endpoint, at, { ...options, timeoutMs, renewsTimeout: false });
      // For the revision of a compaction, a member that has not restarted since returns a hash from before it.
      const latest = isQuiet ? await hashAt(0) : undefined;
      const response = latest?.header?.revision === revision ? latest : await hashAt(revision);
      return { hash: response.hash, compactRevision: response.compactRevision };
    },
    signal,
  );
  const hash = await Promise.race([hashing, waitForSilence()]);
  ended.abort();
  if (hash === undefined) return { missing: NO_RESPONSE };
  if ("value" in hash || hash.missing !== NO_RESPONSE || !(await responds())) return hash;
  const minutes = Math.ceil(Math.max(hashSeconds(bytes), (4 * timeoutMs) / 1000) / 60);
  const command = kvorumctl("doctor", [], { "command-timeout": `${minutes}m` });
  return { missing: `still hashing ${humanizeBytes(bytes)}; to wait for it, run \`${command}\`` };
}
