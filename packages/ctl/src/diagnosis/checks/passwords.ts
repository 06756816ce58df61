import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import { type ClusterState, valueOf } from "../observations.ts";

/** Releases before 0.8.0 stored the hash of "" for a change without a password. A user can also be added with it. */
export const passwords: Check = { name: "passwords", examine: examinePasswords };

function examinePasswords({ emptyPasswords, isAuthEnabled }: ClusterState): (Finding | Gap)[] {
  if (emptyPasswords === undefined) return [];
  if ("missing" in emptyPasswords) return [{ where: CLUSTER, reason: emptyPasswords.missing }];
  const { users, unchecked } = emptyPasswords.value;
  const isDisabled = valueOf(isAuthEnabled) === false;
  const findings = users.map(
    (name): Finding => ({
      where: CLUSTER,
      severity: isDisabled ? "warning" : "critical",
      problem: `user ${name} accepts an empty password: anyone can log in as this user${isDisabled ? " once auth is enabled" : ""}`,
      next: [step`set a password: ${kvorumctl("user passwd", [name])}`],
    }),
  );
  const reason = `${unchecked} of the users remain; run doctor again to continue`;
  return unchecked === 0 ? findings : [...findings, { where: CLUSTER, reason }];
}
