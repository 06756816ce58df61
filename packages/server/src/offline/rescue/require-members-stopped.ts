/** Detects members of a cluster that are still running. A recovery while they run would cause a split brain. */
import { quorumSize } from "@kvorum/proto";
import { ValueError } from "../../lib/value-error.ts";
import type { Member } from "../../membership/member.ts";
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
