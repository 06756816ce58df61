/** Detects members of a cluster that are still running. A recovery while they run would cause a split brain. */
import { createSecureContext } from "node:tls";
import { quorumSize } from "@kvorum/proto";
import { pemToUtf8 } from "@kvorum/proto/text";
import { readFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { errorCode } from "../../../base/lib/error-code.ts";
import { isSecureUrl, parseUrl } from "../../../base/lib/member-url.ts";
import { ValueError } from "../../../base/lib/value-error.ts";
import type { ClusterMember } from "../../../store/membership/member.ts";
import { Dialer, type SecureOptions } from "../../../member/peer/dialer.ts";
import { NoResponseError } from "../../../member/peer/peer-client.ts";
import { queryRemoteCluster } from "../../../member/peer/remote-cluster.ts";
import { readAutoJoinRecord } from "../auto-join-record.ts";
import type { DataLocation } from "../../../store/state/opened-directory.ts";
import type { Survivor } from "./survivor.ts";

/**
 * The result of probing a peer URL. Undefined if no member is listening. `unknown` means a TLS server that
 * requires a client certificate. `silent` means a timeout: the host may be down, hanging, distant or partitioned.
 */
export type ProbeResult = { readonly clusterId: bigint } | "unknown" | "silent" | undefined;

export type ProbePeer = (url: string) => Promise<ProbeResult>;

/**
 * Rejects with `ValueError` if any member known to the surviving members is still running. Resolves to the members whose
 * probe timed out, which the operator must verify to be down.
 */
export async function requireMembersStopped(
  survivors: readonly Survivor[],
  probe: ProbePeer,
): Promise<readonly ClusterMember[]> {
  const members = new Map(
    survivors.flatMap((survivor) => survivor.members.map((member) => [member.id, member])),
  );
  const clusterId = survivors[0]?.clusterId;
  const silent = new Set<ClusterMember>();
  const results = await Promise.all(
    [...members.values()].map(async (member) => {
      const former = survivors.flatMap(({ reached }) => reached?.get(member.id) ?? []);
      const urls = await Promise.all(
        [...new Set([...member.peerURLs, ...former])].map(async (url) => ({
          url,
          result: await probe(url),
        })),
      );
      if (urls.some(({ result }) => result === "silent")) silent.add(member);
      const mayBeOurs = ({ result }: { result: ProbeResult }): boolean =>
        result === "unknown" || (typeof result === "object" && result.clusterId === clusterId);
      const match = urls.find(mayBeOurs);
      return match === undefined ? [] : [{ member, ...match }];
    }),
  );
  const running = results.flat();
  const [first] = running;
  if (first === undefined) return [...members.values()].filter((member) => silent.has(member));
  const unidentified = running.find(({ result }) => result === "unknown");
  if (unidentified !== undefined) throw new ValueError(unidentifiedPeerMessage(unidentified));
  const names = running.map(({ member, url }) => `${member.name || "a member"} at ${url}`);
  const voters = survivors[0]!.members.filter(({ isLearner }) => !isLearner);
  const votes = running.filter(({ member }) => !member.isLearner).length;
  throw new ValueError(
    votes >= quorumSize(voters.length)
      ? `the cluster still has a quorum (${names.join(", ")}): start the other members as before`
      : `members are still running (${names.join(", ")}): stop them and pass their data directories too`,
  );
}

function unidentifiedPeerMessage({ member, url }: { member: ClusterMember; url: string }): string {
  return (
    `a server at ${url}, the peer URL of ${member.name || "a member"}, requires a client certificate: ` +
    "stop it, or pass a member's peer certificate with --cert and --key"
  );
}

/** The default for each step of a probe. It outlasts one retransmission of a SYN between continents. */
const PROBE_TIMEOUT_MS = 2_000;

/**
 * Skips server verification, because nothing secret is sent and a false response can only prevent a recovery.
 * Members that use TLS may require a client certificate.
 */
export function createPeerProbe(
  secureOptions: SecureOptions,
  timeoutMs: number = PROBE_TIMEOUT_MS,
): ProbePeer {
  const dialer = new Dialer(() => ({ ...secureOptions(), rejectUnauthorized: false }));
  return async (url) => {
    try {
      return await queryRemoteCluster(dialer, url, timeoutMs);
    } catch (error) {
      if (error instanceof NoResponseError) return "silent";
      return isSecureUrl(parseUrl(url)) && isAbortedByServer(error) ? "unknown" : undefined;
    }
  };
}

interface KeyPair {
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
}

/** Tries the operator's certificate, which may be valid only for clients, and then those of the survivors. */
export async function createRescueProbe(
  fs: FileSystem,
  locations: readonly DataLocation[],
  { cert, key }: KeyPair,
  timeoutMs?: number,
): Promise<ProbePeer> {
  const recorded = await Promise.all(locations.map(({ dataDir }) => readKeyPair(fs, dataDir)));
  const probes = [{ cert, key }, ...recorded.flatMap((pair) => pair ?? [])].map((pair) =>
    createPeerProbe(() => pair, timeoutMs),
  );
  return async (url) => {
    for (const probe of probes) {
      const result = await probe(url);
      if (result !== "unknown") return result;
    }
    return "unknown";
  };
}

/** The directory may come from another host, where the paths hold nothing or something else. */
async function readKeyPair(fs: FileSystem, dataDir: string): Promise<KeyPair | undefined> {
  const record = await readAutoJoinRecord(fs, dataDir);
  if (!record?.certFile) return undefined;
  try {
    const cert = pemToUtf8(await readFile(fs, record.certFile));
    const key = pemToUtf8(await readFile(fs, record.keyFile));
    // An unusable pair would fail before the connection, which looks like an absent peer.
    createSecureContext({ cert, key });
    return { cert, key };
  } catch {
    return undefined;
  }
}

/** True if a server accepted and then aborted the connection, as opposed to no server listening. */
function isAbortedByServer(error: unknown): boolean {
  const code = errorCode(error) ?? "";
  return code === "ECONNRESET" || code === "EPIPE" || code.includes("ALERT");
}
