/** Members whose data differs. Only hashes of histories that were compacted alike can be compared. */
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
        ? { missing: "it was compacted meanwhile" }
        : hash,
    (own, { name }) => {
      const compared = alike(all, own);
      const same = compared.filter(({ hash }) => hash === own.hash).length;
      // Most are right. Without a majority, nobody can tell who is.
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
    problem: `its data differs from that of the other members (${count} compared at one revision)`,
    next: [
      "look again: kvorumctl endpoint hashkv --cluster",
      `if it is the wrong one: kvorumctl member replace ${shellWord(where)}`,
    ],
  };
}
