/** Detects differences in settings that must be the same on all members. */
import { CLUSTER_SETTINGS, COMPARED_SETTINGS } from "@kvorum/proto";
import { type ClusterFacts, type MemberFacts, valueOf } from "../observations.ts";
import { type Check, CLUSTER, type Finding, ofEach } from "../finding.ts";
import { grouped } from "../group-by.ts";
import { spaceOf } from "./quota.ts";

const QUOTA = "quota-backend-bytes";
/** This setting can only be changed cluster-wide together with the retention. */
const MODE = "auto-compaction-mode";

export const settings: Check = {
  name: "settings",
  examine: (facts) => [
    ...ofEach(
      facts,
      ({ deep }) => deep.settings,
      () => [],
    ),
    ...COMPARED_SETTINGS.flatMap((name) => differences(facts, name)),
  ],
};

/**
 * Returns undefined if the value is unknown. It may be a default or come from an environment variable, so it
 * is not compared.
 */
function valueIn(member: MemberFacts, name: string): string | undefined {
  // Members report their quota even if their settings are unknown.
  const quota = name === QUOTA ? valueOf(spaceOf(member))?.quota : undefined;
  return quota === undefined ? valueOf(member.deep.settings)?.get(name) : String(quota);
}

function differences({ members }: ClusterFacts, name: string): readonly Finding[] {
  const known = members.flatMap((member) => {
    const value = valueIn(member, name);
    return value === undefined ? [] : [{ value, who: member.name }];
  });
  const byValue = grouped(known, ({ value }) => value);
  if (byValue.size < 2) return [];
  const [[mostCommon] = [""]] = [...byValue].toSorted(([, a], [, b]) => b.length - a.length);
  const texts = [...byValue].map(
    ([value, own]) => `${value} (${own.map(({ who }) => who).join(", ")})`,
  );
  return [
    {
      where: CLUSTER,
      severity: "warning",
      problem: `--${name} differs between members: ${texts.join(", ")}`,
      next: [
        canSet(members, name)
          ? `kvorumctl config set ${name} ${mostCommon}`
          : "give all members the same value, and restart them one by one",
      ],
    },
  ];
}

/** True if the setting can be changed cluster-wide. etcd and Kvorum 0.1.0 members only support flags. */
export function canSet(members: readonly MemberFacts[], name: string): boolean {
  const isSetting = (CLUSTER_SETTINGS as readonly string[]).includes(name) && name !== MODE;
  return isSetting && members.every(({ about }) => about !== undefined);
}

/**
 * Reports whether auto-compaction is enabled. Undefined if unknown, because it may be set by an environment
 * variable.
 */
export function compactsItself({ deep }: MemberFacts): boolean | undefined {
  const retention = valueOf(deep.settings)?.get("auto-compaction-retention");
  return retention === undefined ? undefined : !/^(?:0[a-z]*)?$/.test(retention);
}
