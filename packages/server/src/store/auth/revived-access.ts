import { Permission_Type, type RestoreAccount, type RestoreContents } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Accounts } from "./account-digests.ts";
import { ROOT } from "./auth-store.ts";
import { GrantedKeys, toRanges } from "./granted-keys.ts";

const SHOWN_MAX = 5;

function grantsMore(restored: RestoreAccount, current: RestoreAccount): boolean {
  if (restored.grantsDigest === current.grantsDigest) return false;
  return (
    restored.roles.some((role) => !current.roles.includes(role)) ||
    [Permission_Type.READ, Permission_Type.WRITE].some((type) => {
      const granted = new GrantedKeys(toRanges(current.permissions, type));
      return toRanges(restored.permissions, type).some((range) => !granted.covers(range));
    })
  );
}

function listRevived(
  kind: "user" | "role",
  current: readonly RestoreAccount[],
  restored: readonly RestoreAccount[],
  kept: readonly string[],
): string[] {
  const byName = new Map(current.map((account) => [account.name, account]));
  return restored.flatMap((account) => {
    if (kept.includes(account.name)) return [];
    const name = `${kind} ${quote(account.name)}`;
    const existing = byName.get(account.name);
    if (existing === undefined) return [name];
    if (existing.passwordDigest !== account.passwordDigest) return [`another password of ${name}`];
    const grant = kind === "user" ? "role" : "permission";
    return grantsMore(account, existing) ? [`a ${grant} of ${name}`] : [];
  });
}

/** Names the access that `restored` gives and the cluster does not. Returns undefined if a restore only takes access away. */
export function describeRevivedAccess(
  cluster: RestoreContents,
  restored: Accounts,
): string | undefined {
  const revived = [
    ...listRevived("user", cluster.users, restored.users, cluster.keptUsers),
    // The root role has its effect whether or not it exists.
    ...listRevived("role", cluster.roles, restored.roles, [ROOT]),
  ];
  if (revived.length === 0) return undefined;
  const more = revived.length > SHOWN_MAX ? ` and ${revived.length - SHOWN_MAX} more` : "";
  return `the backup has access that the cluster does not grant: ${revived.slice(0, SHOWN_MAX).join(", ")}${more}`;
}
