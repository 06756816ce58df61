/** Compares the members' certificates for the client port with the cluster's shared names. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import type { Finding } from "../finding.ts";
import { type ClusterState, type MemberState, valueOf } from "../observations.ts";

export interface ServedNames {
  readonly member: MemberState;
  /** False if neither the member nor a signer has reported its certificate. */
  readonly isKnown: boolean;
  readonly missing: readonly string[];
  readonly obsolete: readonly string[];
}

const detailsOf = ({ about }: MemberState) => about?.pki?.sharedNames;
const appliedBy = ({ status }: MemberState): number => valueOf(status)?.raftAppliedIndex ?? 0;

/** Returns the names according to the most current member, or undefined if no member reports them. */
export function readSharedNames({ members }: ClusterState): readonly string[] | undefined {
  return members
    .toSorted((a, b) => appliedBy(b) - appliedBy(a))
    .map(detailsOf)
    .find(Boolean)?.names;
}

/** Leaves out the members that have not started, because they get the names when they join. */
export function compareNames({ members }: ClusterState, names: readonly string[]): ServedNames[] {
  const views = members.flatMap((member) => detailsOf(member) ?? []);
  const isUnused = names.length === 0 && views.every((view) => view.members.length === 0);
  const compare = (member: MemberState): ServedNames => {
    for (const view of [detailsOf(member), ...views]) {
      const seen = view?.members.find(({ id }) => id === hexId(member.id));
      if (seen === undefined || view?.names.join() !== names.join()) continue;
      const missing = names.filter((_, index) => seen.missing.includes(index));
      return { member, isKnown: true, missing, obsolete: seen.obsolete };
    }
    return { member, isKnown: isUnused, missing: [], obsolete: [] };
  };
  return members.filter(({ hasStarted }) => hasStarted).map(compare);
}

export function isCurrent({ isKnown, missing, obsolete }: ServedNames): boolean {
  return isKnown && missing.length + obsolete.length === 0;
}

export function describeDifference({ isKnown, missing, obsolete }: ServedNames): string {
  if (!isKnown) return "could not be checked";
  return [
    ...(missing.length > 0 ? [`lacks the shared name ${missing.join(", ")}`] : []),
    ...(obsolete.length > 0 ? [`still has the removed name ${obsolete.join(", ")}`] : []),
  ].join(", and ");
}

/** Reports whether the member responds, and has no certificate for the client port that a signer may replace. */
export function hasOwnCertificate({ about }: MemberState): boolean {
  const served = about?.pki?.certificates.find(({ side }) => side === "client");
  return about !== undefined && served?.renewAtMs === undefined;
}

export const OWN_CERTIFICATE_ADVICE =
  "the cluster does not renew that certificate, so replace its --cert-file and --key-file yourself";

export function findOutdatedNames(state: ClusterState): Finding[] {
  const names = readSharedNames(state) ?? [];
  return (
    compareNames(state, names)
      .filter((served) => "value" in served.member.status && !isCurrent(served))
      .filter(({ isKnown }) => isKnown)
      // An operator may keep any name in a certificate of their own.
      .filter(({ member, missing }) => missing.length > 0 || !hasOwnCertificate(member))
      .map((served) => ({
        where: served.member.name,
        severity: "warning",
        problem: `its certificate for the client port ${describeDifference(served)}`,
        next: hasOwnCertificate(served.member)
          ? [OWN_CERTIFICATE_ADVICE]
          : [
              "keep a signer running, with a quorum and a link to this member",
              served.missing.length > 0
                ? kvorumctl("cert name add", served.missing)
                : kvorumctl("cert name remove", served.obsolete),
            ],
      }))
  );
}
