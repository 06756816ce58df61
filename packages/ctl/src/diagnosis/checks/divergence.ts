/** Detects members that hold different histories, as after the disks of a majority were reverted. */
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import { fileOf, KEEP_BOTH_STEP } from "../data-advice.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { type ClusterState, valueOf } from "../observations.ts";

export const divergence: Check = {
  name: "divergence",
  isQuick: true,
  examine: findDivergence,
};

interface Party {
  readonly id: string;
  readonly name: string;
  readonly revision: number;
  readonly dataDir?: string | undefined;
  /** Present if the member has a leader, and so can provide a snapshot. */
  readonly servingAt?: string | undefined;
}

function findDivergence(state: ClusterState): Finding[] {
  const sides = findSides(state);
  if (sides.length === 0) return [];
  const described = sides.map((side) => {
    const names = side.map(({ name }) => name).join(", ");
    const revision = Math.max(...side.map((party) => party.revision));
    return `${names} (revision ${revision}, ${isServing(side) ? "serving" : "not serving"})`;
  });
  // The largest side is the reference, even if it has no quorum at the moment.
  const [kept = [], ...others] = sides;
  const exported = others.map((side) => side.toSorted((a, b) => b.revision - a.revision)[0]!);
  const endpoint = kept.find(({ servingAt }) => servingAt !== undefined)?.servingAt;
  const next = [
    KEEP_BOTH_STEP,
    ...exported.map((party) => exportStep(party, fileOf(party))),
    endpoint === undefined
      ? exportStep(kept[0]!, "cluster.db")
      : kvorumctl("snapshot save", ["cluster.db"], { endpoints: endpoint }),
    ...exported.map((party) => kvorumctl("diff", ["cluster.db", fileOf(party)]).standalone()),
    'then choose the side to continue with: see "Divergent histories" in docs/guides/repair.md',
  ];
  const problem = `the members hold different histories, probably because disks were reverted: ${described.join(" versus ")}`;
  return [{ where: CLUSTER, severity: "critical", problem, next }];
}

function isServing(side: readonly Party[]): boolean {
  return side.some(({ servingAt }) => servingAt !== undefined);
}

function exportStep({ name, dataDir = "DATA_DIR" }: Party, file: string): Step {
  const save = kvorumctl("snapshot save", [file], { "data-dir": dataDir });
  return step`on the host of ${name}: stop the member, then ${save}`;
}

/** Groups the members that do not contradict each other. A serving side comes first, then the larger ones. */
function findSides({ members }: ClusterState): Party[][] {
  const parties = new Map<string, Party>();
  const conflicts = new Set<string>();
  for (const { id: memberId, name, about, status, endpoint } of members) {
    if (about?.divergence === undefined) continue;
    const { peers, isStopped } = about.divergence;
    const { header, leader = 0n } = valueOf(status) ?? {};
    const id = hexId(header?.memberId ?? memberId);
    const servingAt = leader !== 0n && !isStopped ? endpoint : undefined;
    const revision = header?.revision ?? 0;
    parties.set(id, { id, name, revision, dataDir: about.dataDir, servingAt });
    for (const peer of peers) {
      if (!parties.has(peer.id)) parties.set(peer.id, peer);
      conflicts.add(`${id} ${peer.id}`).add(`${peer.id} ${id}`);
    }
  }
  const sides: Party[][] = [];
  for (const party of [...parties.values()].toSorted((a, b) => a.name.localeCompare(b.name))) {
    const side = sides.find((known) =>
      known.every(({ id }) => !conflicts.has(`${id} ${party.id}`)),
    );
    if (side === undefined) sides.push([party]);
    else side.push(party);
  }
  return sides.toSorted(
    (a, b) => Number(isServing(b)) - Number(isServing(a)) || b.length - a.length,
  );
}
