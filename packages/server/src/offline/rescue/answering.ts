/** Detects members of a cluster that are still running. A recovery while they run would cause a split brain. */
import { quorumOf } from "@kvorum/proto";
import { ValueError } from "../../lib/value-error.ts";
import type { Member } from "../../membership/member.ts";
import type { Survivor } from "./survivor.ts";

/**
 * The result of probing a peer URL. Undefined if no member is listening. `unknown` means a TLS server that
 * requires a client certificate.
 */
export type PeerAnswer = { readonly clusterId: bigint } | "unknown" | undefined;

export type AskPeer = (url: string) => Promise<PeerAnswer>;

/** Rejects with `ValueError` if any member known to the surviving members is still running. */
export async function refuseWhileAnswering(
  survivors: readonly Survivor[],
  ask: AskPeer,
): Promise<void> {
  const members = new Map(survivors.flatMap((one) => one.members.map((each) => [each.id, each])));
  const clusterId = survivors[0]?.clusterId;
  const answers = await Promise.all(
    [...members.values()].map(async (member) => {
      const urls = await Promise.all(
        member.peerURLs.map(async (url) => ({ url, is: await ask(url) })),
      );
      const isOurs = ({ is }: { is: PeerAnswer }): boolean =>
        is === "unknown" || is?.clusterId === clusterId;
      const answer = urls.find(isOurs);
      return answer === undefined ? [] : [{ member, ...answer }];
    }),
  );
  const running = answers.flat();
  const [first] = running;
  if (first === undefined) return;
  const stranger = running.find(({ is }) => is === "unknown");
  if (stranger !== undefined) throw new ValueError(strangerText(stranger));
  const names = running.map(({ member, url }) => `${member.name || "a member"} at ${url}`);
  const voters = survivors[0]!.members.filter(({ isLearner }) => !isLearner);
  const votes = running.filter(({ member }) => !member.isLearner).length;
  throw new ValueError(
    votes >= quorumOf(voters.length)
      ? `the cluster still has its quorum (${names.join(", ")}): start the other members as before`
      : `members are still running (${names.join(", ")}): stop them and pass their data directories too`,
  );
}

function strangerText({ member, url }: { member: Member; url: string }): string {
  return (
    `a server at ${url}, the peer URL of ${member.name || "a member"}, requires a client certificate: ` +
    "stop it, or pass a member's certificate with --cert and --key"
  );
}
