import { EtcdError, GrpcCode } from "@kvorum/proto";
import { quote } from "../lib/value-error.ts";
import { isReleaseBefore } from "../lib/version.ts";
import {
  SUPPORTED_SINCE,
  type MemberInterface,
  type MemberRelease,
  type NewRequestKind,
} from "../member/interfaces.ts";

/**
 * Rejects a request if any member, connected or not, runs a release that would ignore its log entry.
 * `feature` names the missing feature in the error.
 */
export async function requireClusterSupport(
  kind: NewRequestKind,
  feature: string,
  member: Pick<MemberInterface, "releases">,
): Promise<void> {
  const minRelease = SUPPORTED_SINCE[kind];
  const old = (await member.releases()).find(({ release }) => isReleaseBefore(release, minRelease));
  if (old === undefined) return;
  throw new EtcdError(GrpcCode.FailedPrecondition, formatReason(old, minRelease, feature));
}

function formatReason(member: MemberRelease, minRelease: string, feature: string): string {
  const { id, name, release, isConnected } = member;
  const label = `member ${quote(name)} (${id.toString(16)})`;
  const old = `Kvorum ${release}, which does not support ${feature}`;
  if (isConnected) return `${label} runs ${old}: upgrade it first`;
  return (
    `${label} is down and was last seen running ${old}: ` +
    `start it with ${minRelease} or newer, or remove it`
  );
}
