/** Detects members whose data differs. Hashes are comparable only if they have the same compact revision. */
import { shellWord } from "../../host/shell-word.ts";
import type { ClusterFacts, HistoryHash } from "../observations.ts";
import { type Check, type Finding, type Gap, ofEach } from "../finding.ts";

export const hashes: Check = { name: "hashes", examine };

function examine(facts: ClusterFacts): readonly (Finding | Gap)[] {
  const all = facts.members.flatMap(({ deep: { hash } }) => ("value" in hash ? [hash.value] : []));
  return ofEach(
    facts,
    ({ deep: { hash } }) =>
      "value" in hash && all.length > 1 && alike(all, hash.value).length === 1
        ? { missing: "it was compacted during the check" }
        : hash,
    (own, { name }) => {
      const compared = alike(all, own);
      const same = compared.filter(({ hash }) => hash === own.hash).length;
      // The majority is assumed to be correct. Without a majority, every member is reported.
      return same * 2 > compared.length ? [] : [finding(name, compared.length)];
    },
  );
}

function alike(all: readonly HistoryHash[], own: HistoryHash): readonly HistoryHash[] {
  return all.filter(({ compactRevision }) => compactRevision === own.compactRevision);
}

function finding(where: string, count: number): Finding {
  return {
    where,
    severity: "critical",
    problem: `its data differs from the other members' data (${count} compared at the same revision)`,
    next: [
      "verify: kvorumctl endpoint hashkv --cluster",
      `if this member is the inconsistent one: kvorumctl member replace ${shellWord(where)}`,
    ],
  };
}
