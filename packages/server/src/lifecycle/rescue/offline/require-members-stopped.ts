/** Detects members of a cluster that are still running. A recovery while they run would cause a split brain. */
import { quorumSize } from "@kvorum/proto";
import { errorCode } from "../../../lib/error-code.ts";
import { isSecureUrl, parseUrl } from "../../../lib/member-url.ts";
import { ValueError } from "../../../lib/value-error.ts";
import type { Member } from "../../../membership/member.ts";
import { Dialer, type SecureOptions } from "../../../peer/dialer.ts";
import { queryRemoteCluster } from "../../../peer/remote-cluster.ts";
import type { Survivor } from "./survivor.ts";

/**
 * The result of probing a peer URL. Undefined if no member is listening. `unknown` means a TLS server that
 * requires a client certificate.
 */
export type ProbeResult = { readonly clusterId: bigint } | "unknown" | undefined;

export type ProbePeer = (url: string) => Promise<ProbeResult>;

/** Rejects with `ValueError` if any member known to the surviving members is still running. */
export async function requireMembersStopped(
  survivors: readonly Survivor[],
  probe: ProbePeer,
): Promise<void> {
  const members = new Map(
    survivors.flatMap((survivor) => survivor.members.map((member) => [member.id, member])),
  );
  const clusterId = survivors[0]?.clusterId;
  const results = await Promise.all(
    [...members.values()].map(async (member) => {
      const urls = await Promise.all(
        member.peerURLs.map(async (url) => ({ url, result: await probe(url) })),
      );
      const mayBeOurs = ({ result }: { result: ProbeResult }): boolean =>
        result === "unknown" || result?.clusterId === clusterId;
      const match = urls.find(mayBeOurs);
      return match === undefined ? [] : [{ member, ...match }];
    }),
  );
  const running = results.flat();
  const [first] = running;
  if (first === undefined) return;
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

function unidentifiedPeerMessage({ member, url }: { member: Member; url: string }): string {
  return (
    `a server at ${url}, the peer URL of ${member.name || "a member"}, requires a client certificate: ` +
    "stop it, or pass a member's certificate with --cert and --key"
  );
}

const PROBE_TIMEOUT_MS = 1_000;

/**
 * Skips server verification, because nothing secret is sent and a false response can only prevent a recovery.
 * Members that use TLS may require a client certificate.
 */
export function createPeerProbe(secureOptions: SecureOptions): ProbePeer {
  const dialer = new Dialer(() => ({ ...secureOptions(), rejectUnauthorized: false }));
  return async (url) => {
    try {
      return await queryRemoteCluster(dialer, url, PROBE_TIMEOUT_MS);
    } catch (error) {
      return isSecureUrl(parseUrl(url)) && isAbortedByServer(error) ? "unknown" : undefined;
    }
  };
}

/** True if a server accepted and then aborted the connection, as opposed to no server listening. */
function isAbortedByServer(error: unknown): boolean {
  const code = errorCode(error) ?? "";
  return code === "ECONNRESET" || code === "EPIPE" || code.includes("ALERT");
}
