/** Names the client behind an overload, and corrects the advice of the findings that an overload causes. */
import { hasEffect, type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Check, Finding, Gap } from "../finding.ts";
import { type ClusterState, type MemberState, valueOf } from "../observations.ts";
import { NO_RESPONSE } from "../prober.ts";
import { limitSteps, stopSteps } from "../traffic/advice.ts";
import { formatClient } from "../traffic/client-name.ts";
import { formatByteRate, formatRate, formatTimeShare } from "../traffic/load.ts";

/** Detects a client that takes enough of a member's time to slow down the others. */
export const overload: Check = {
  name: "overload",
  isQuick: true,
  examine: ({ members }) =>
    members.flatMap(({ name: where, traffic }): (Finding | Gap)[] => {
      if (traffic === undefined) return [];
      if ("missing" in traffic) return [{ where, reason: traffic.missing }];
      const { dominant } = traffic.value;
      if (dominant === undefined) return [];
      const { serverMsPerSecond, requestsPerSecond, bytesPerSecond } = dominant.load;
      const problem =
        `overloaded by ${formatClient(dominant)}, which takes ${formatTimeShare(serverMsPerSecond)} of its time ` +
        `with ${formatRate(requestsPerSecond)} requests and ${formatByteRate(bytesPerSecond)} per second`;
      const next = [
        step`to see its keys: ${kvorumctl("top")}`,
        ...stopSteps(dominant),
        ...limitSteps(dominant),
      ];
      return [{ where, severity: "warning", problem, next }];
    }),
};

/** A member that is too busy may cause these findings on any member. */
const SYMPTOMS: ReadonlySet<string> = new Set([
  "leader",
  "links",
  "reads",
  "behind",
  "memory",
  "disk",
  "peers",
  "watchers",
]);
/** After a restart the client would overload the member again, or the next one. */
const isFutile = (next: Step): boolean => hasEffect(next, "restart") || hasEffect(next, "discard");

const isSilent = ({ status }: MemberState): boolean =>
  "missing" in status && (status.kind === "silent" || status.missing === NO_RESPONSE);

function isSymptom({ check, where }: Finding & { check: string }, state: ClusterState): boolean {
  const member = state.members.find(({ name }) => name === where);
  if (check === "down") return member !== undefined && isSilent(member);
  if (check !== "faults") return SYMPTOMS.has(check);
  return member?.about?.health?.faults.every(({ kind }) => kind === "applyStalled") === true;
}

/** If a client overloads a member, makes stopping it the first step of every finding that may be a consequence. */
export function withOverloadAdvice<T extends Finding & { readonly check: string }>(
  findings: readonly T[],
  state: ClusterState,
): readonly T[] {
  const [client] = state.members
    .flatMap(({ traffic }) => (traffic && valueOf(traffic)?.dominant) ?? [])
    .toSorted((a, b) => b.load.serverMsPerSecond - a.load.serverMsPerSecond);
  if (client === undefined) return findings;
  const first = stopSteps(client, `${formatClient(client)} may be the cause; first stop it`);
  // Members that are really gone must still be started or recovered.
  const isAnyGone = state.members.some((member) => "missing" in member.status && !isSilent(member));
  return findings.map((finding) => {
    if (!isSymptom(finding, state)) return finding;
    const keepsAll = isAnyGone && finding.check === "leader";
    const rest = finding.next.filter((next) => keepsAll || !isFutile(next));
    return { ...finding, next: keepsAll ? [...rest, ...first] : [...first, ...rest] };
  });
}
