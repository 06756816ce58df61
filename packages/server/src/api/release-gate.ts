import { EtcdError, GrpcCode } from "@kvorum/proto";
import { quote } from "../lib/value-error.ts";
import { isReleaseBefore } from "../lib/version.ts";
import {
  KNOWN_SINCE,
  type MemberPort,
  type MemberRelease,
  type NewRequestKind,
} from "../member/ports.ts";

/**
 * Rejects a request if any member, connected or not, runs a release that would ignore its log entry.
 * `feature` names the missing feature in the error.
 */
export async function refuseBefore(
  kind: NewRequestKind,
  what: string,
  member: Pick<MemberPort, "releases">,
): Promise<void> {
  const first = KNOWN_SINCE[kind];
  const old = (await member.releases()).find(({ release }) => isReleaseBefore(release, first));
  if (old === undefined) return;
  throw new EtcdError(GrpcCode.FailedPrecondition, reasonOf(old, first, what));
}

function reasonOf(member: MemberRelease, first: string, what: string): string {
  const { id, name, release, isConnected } = member;
  const who = `member ${quote(name)} (${id.toString(16)})`;
  const old = `Kvorum ${release}, which does not support ${what}`;
  if (isConnected) return `${who} runs ${old}: upgrade it first`;
  return (
    `${who} is down and was last seen running ${old}: ` +
    `start it with ${first} or newer, or remove it`
  );
}
