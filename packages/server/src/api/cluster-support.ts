import { EtcdError, GrpcCode } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { type Capability, CAPABILITY_SINCE, supports } from "../lib/capabilities.ts";
import type { MemberInterface, MemberRelease } from "../member/interfaces.ts";

/**
 * Rejects a request if any member, connected or not, lacks the capability that its log entry needs.
 * `feature` names the missing feature in the error.
 */
export async function requireClusterSupport(
  capability: Capability,
  feature: string,
  member: Pick<MemberInterface, "releases">,
): Promise<void> {
  const old = (await member.releases()).find((build) => !supports(build, capability));
  if (old === undefined) return;
  const reason = formatReason(old, CAPABILITY_SINCE[capability], feature);
  throw new EtcdError(GrpcCode.FailedPrecondition, reason);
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
