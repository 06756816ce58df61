/** Detects members whose data differs. Hashes are comparable only if they have the same compact revision. */
import { shellQuote } from "../../io/shell-quote.ts";
import type { ClusterState, HistoryHash } from "../observations.ts";
import { type Check, type Finding, type Gap, checkEachMember } from "../finding.ts";

export const hashes: Check = { name: "hashes", examine };

function examine(state: ClusterState): readonly (Finding | Gap)[] {
  const all = state.members.flatMap(({ deep: { hash } }) => ("value" in hash ? [hash.value] : []));
  return checkEachMember(
    state,
    ({ deep: { hash } }) =>
      "value" in hash && all.length > 1 && comparableHashes(all, hash.value).length === 1
        ? { missing: "it was compacted during the check" }
        : hash,
    (memberHash, { name }) => {
      const compared = comparableHashes(all, memberHash);
      const matchingCount = compared.filter(({ hash }) => hash === memberHash.hash).length;
      // The majority is assumed to be correct. Without a majority, every member is reported.
      return matchingCount * 2 > compared.length ? [] : [finding(name, compared.length)];
    },
  );
}

function comparableHashes(
  all: readonly HistoryHash[],
  memberHash: HistoryHash,
): readonly HistoryHash[] {
  return all.filter(({ compactRevision }) => compactRevision === memberHash.compactRevision);
}

function finding(where: string, count: number): Finding {
  return {
    where,
    severity: "critical",
    problem: `its data differs from the other members' data (${count} compared at the same revision)`,
    next: [
      "verify: kvorumctl endpoint hashkv --cluster",
      `if this member is the inconsistent one: kvorumctl member replace ${shellQuote(where)}`,
    ],
  };
}
