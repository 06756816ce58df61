/** Reports the members that ignored `--force-new-cluster`. That is a fault only for one that is left without a leader. */
import type { Finding, Note } from "../finding.ts";
import { type ClusterState, responsiveMembers } from "../observations.ts";

const IGNORED = "ignored --force-new-cluster, because its previous start also had the flag";

function listNames(state: ClusterState, hasLeader: boolean): string[] {
  return responsiveMembers(state)
    .filter(
      ([{ about }, { leader }]) => about?.isForceIgnored === true && (leader !== 0n) === hasLeader,
    )
    .map(([{ name }]) => name);
}

export function findIgnoredForce(state: ClusterState): Finding[] {
  return listNames(state, false).map((where) => ({
    where,
    severity: "warning",
    problem: IGNORED,
    next: [
      "if the other members are lost for good, start it once without the flag, and then again with it",
    ],
  }));
}

export function noteIgnoredForce(state: ClusterState): Note[] {
  return listNames(state, true).map((name) => ({
    kind: "setting",
    text: `${name} ${IGNORED}`,
    next: ["remove the flag from its settings"],
  }));
}
