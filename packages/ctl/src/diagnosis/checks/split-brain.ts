/** Detects members of one cluster that have separated into two clusters, usually after a rescue. */
import type { RescueSummary } from "@kvorum/proto";
import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import type { ClusterState, Responder } from "../observations.ts";

export const splitBrain: Check = {
  name: "split-brain",
  isQuick: true,
  examine: (state) => {
    const finding = findSplitBrain(state);
    return finding === undefined ? [] : [finding];
  },
};

const KEEP_DATA =
  'keep the data directories of the stopped side, which may hold writes that the other lacks: see "Split brain" in docs/guides/repair.md';

interface OldMember {
  readonly id: string;
  readonly name: string;
  readonly isFenced: boolean;
}

export function findSplitBrain(state: ClusterState): Finding | undefined {
  const rescues = findRescues(state);
  const [rescue, ...others] = rescues;
  const finding = { where: CLUSTER, severity: "critical" } as const;
  if (others.length > 0) return { ...finding, ...describeRivalRescues(rescues) };
  const old = rescue === undefined ? [] : findOldMembers(state, rescue);
  if (rescue !== undefined && old.length > 0) {
    return { ...finding, since: rescue.timeMs, ...describeOldSide(rescue, old) };
  }
  const contested = responders(state).filter(({ hasRivalLeader }) => hasRivalLeader);
  if (contested.length > 0) return { ...finding, ...describeLeaders(contested, state) };
  const duplicated = responders(state).filter(({ hasDuplicate }) => hasDuplicate);
  const [processes] = Map.groupBy(duplicated, idOf).values();
  return processes && { ...finding, ...describeDuplicates(processes, state) };
}

/** Omits the endpoints of unrelated clusters. */
function responders({ responders: all = [], members }: ClusterState): readonly Responder[] {
  const identified = all.filter(({ status }) => status.header?.clusterId !== 0n);
  const listed = identified.find(({ status }) =>
    members.some(({ id }) => id === status.header?.memberId),
  );
  const clusterId = (listed ?? identified[0] ?? all[0])?.status.header?.clusterId;
  return all.filter(({ status }) => status.header?.clusterId === clusterId);
}

const idOf = ({ status }: Responder): string => hexId(status.header?.memberId ?? 0n);

function findName(id: string, state: ClusterState): string {
  const all = responders(state);
  const rivals = all.flatMap(({ about }) => about?.rescue?.rivals ?? []);
  return (
    state.members.find((member) => hexId(member.id) === id)?.name ??
    rivals.find((rival) => rival.id === id)?.name ??
    all.find((responder) => idOf(responder) === id)?.endpoint ??
    id
  );
}

/** Returns the rescues that have produced a side. A rescue that a later one has superseded is left out. */
function findRescues(state: ClusterState): RescueSummary[] {
  const details = responders(state).flatMap(({ about }) => about?.rescue ?? []);
  const all = details.flatMap(({ own, fencedBy, rivals }) => [
    fencedBy ?? own,
    ...rivals.map(({ isFenced, rescue }) => (isFenced ? undefined : rescue)),
  ]);
  const superseded = new Set(details.flatMap(({ earlier }) => earlier));
  const current = all.filter((item) => item !== undefined).filter(({ id }) => !superseded.has(id));
  return [...new Map(current.map((item) => [item.id, item])).values()];
}

/** Returns the running members that are not on the side of the rescue. */
function findOldMembers(state: ClusterState, rescue: RescueSummary): OldMember[] {
  const all = responders(state);
  const rescued = all.flatMap(({ about }) =>
    about?.rescue?.own?.id === rescue.id ? [about.rescue] : [],
  );
  const excluded = new Set(rescued.flatMap((details) => details.excluded));
  const reported = rescued.flatMap(({ rivals }) => rivals);
  const others = all.filter(
    ({ about }) => about?.rescue?.own?.id !== rescue.id || about.rescue.fencedBy,
  );
  const known = others.filter((responder) => {
    const { fencedBy, rivals = [] } = responder.about?.rescue ?? {};
    const hasRival = rivals.some((item) => item.rescue?.id === rescue.id);
    return fencedBy !== undefined || hasRival || excluded.has(idOf(responder));
  });
  // An etcd member reports nothing, but follows the same leader as the rest of its side.
  const leaders = new Set(known.map(({ status }) => status.leader).filter((id) => id > 0n));
  const observed = others
    .filter((responder) => known.includes(responder) || leaders.has(responder.status.leader))
    .map((responder): OldMember => {
      const id = idOf(responder);
      const isFenced = responder.about?.rescue?.fencedBy !== undefined;
      return { id, name: findName(id, state), isFenced };
    });
  return [...new Map([...reported, ...observed].map((item) => [item.id, item])).values()];
}

function listNames(members: readonly { readonly name: string }[]): string {
  const names = members.map(({ name }) => name).sort();
  return new Intl.ListFormat("en-GB").format(names);
}

type Description = Pick<Finding, "problem" | "next">;

function describeOldSide({ name }: RescueSummary, old: readonly OldMember[]): Description {
  const fenced = old.filter(({ isFenced }) => isFenced);
  const unfenced = old.filter(({ isFenced }) => !isFenced);
  const states = [
    ...(unfenced.length > 0 ? [`not fenced, so writes may diverge: ${listNames(unfenced)}`] : []),
    ...(fenced.length > 0 ? [`fenced, so writes fail: ${listNames(fenced)}`] : []),
  ];
  const stopOld = `stop the old side (${listNames(old)}), and point all clients at the rescued side`;
  const steps =
    unfenced.length > 0
      ? [
          `if the rescue was a rehearsal or a mistake, stop the rescued side (the process that runs on the rescued data of ${name})`,
          `otherwise ${stopOld}`,
        ]
      : [
          stopOld,
          "if the rescue was a mistake, the log of each fenced member says how to undo the fence",
        ];
  return {
    problem: `split brain: the cluster was rescued from ${name}, but the old side is still running; ${states.join("; ")}`,
    next: [...steps, KEEP_DATA],
  };
}

function describeRivalRescues(rescues: readonly RescueSummary[]): Description {
  const sides = rescues
    .toSorted((a, b) => a.timeMs - b.timeMs)
    .map(({ name, timeMs }) => `from ${name} at ${new Date(timeMs).toISOString()}`);
  return {
    problem: `split brain: the cluster was rescued more than once (${sides.join(", ")}), and each side takes writes`,
    next: ["choose the side that your clients use, and stop all other members", KEEP_DATA],
  };
}

function describeLeaders(contested: readonly Responder[], state: ClusterState): Description {
  const groups = [...Map.groupBy(contested, ({ status }) => hexId(status.leader))];
  const sides = groups.map(([id, group]) => {
    const isRescued = group.some(({ about }) => about?.rescue?.own !== undefined);
    const endpoints = group.map(({ endpoint }) => endpoint).join(", ");
    return `${findName(id, state)} (${isRescued ? "rescued; " : ""}through ${endpoints})`;
  });
  return {
    problem: `split brain: ${sides.length} leaders are serving, so writes diverge: ${sides.join(" and ")}`,
    next: [
      step`run "${kvorumctl("member list", [], { endpoints: "ENDPOINT" })}" against each side: a side that was rescued does not list the members of the other`,
      ...compareSides(groups.map(([, group]) => group)),
      "choose one side, after a rescue normally the rescued one, and stop the members of the other",
      KEEP_DATA,
    ],
  };
}

function describeDuplicates(duplicated: readonly Responder[], state: ClusterState): Description {
  const processes = [...Map.groupBy(duplicated, ({ about }) => about?.instanceId).values()];
  const places = processes.map(([first]) => first!.endpoint).join(", ");
  const name = findName(idOf(duplicated[0]!), state);
  return {
    problem: `split brain: ${processes.length} processes respond as member ${name}, each with its own data: ${places}`,
    next: [
      "they were restored separately, or run on copies of one data directory; to compare their data:",
      ...compareSides(processes),
      "choose one process, stop the others, and add their hosts as new members with empty data directories",
      KEEP_DATA,
    ],
  };
}

function compareSides(sides: readonly (readonly Responder[])[]): Finding["next"] {
  return [
    ...sides.map(([first], i) =>
      kvorumctl("snapshot save", [`side${i + 1}.db`], {
        endpoints: first!.endpoint,
        "require-quorum": "false",
      }),
    ),
    ...sides
      .slice(1)
      .map((_, i) => kvorumctl("diff", ["side1.db", `side${i + 2}.db`]).standalone()),
  ];
}
