/** Assembles Kvorum: a member, and the features that plug into it. The daemon and the simulator both start here. */
import type { BackupDeps } from "./backup/archiver/backup-target.ts";
import { backupFeature } from "./backup/feature.ts";
import { historyFeature } from "./history/service/feature.ts";
import { type JoinDeps, joinFeature } from "./join/feature.ts";
import type { MemberDeps, MemberSettings } from "./member/member-options.ts";
import { Member } from "./member/member.ts";
import { type RescueDeps, rescueFeature } from "./rescue/feature.ts";
import { settingsFeature } from "./settings/feature.ts";
import { type TrafficDeps, trafficFeature } from "./traffic/feature.ts";

export type KvorumDeps = MemberDeps & BackupDeps & JoinDeps & RescueDeps & TrafficDeps;
export type KvorumMember = Member<ReturnType<typeof listFeatures>>;

function listFeatures(settings: MemberSettings, deps: KvorumDeps) {
  return {
    traffic: trafficFeature(deps),
    settings: settingsFeature(deps),
    join: joinFeature(deps),
    history: historyFeature(),
    backup: backupFeature(deps),
    rescue: rescueFeature(settings, deps),
  };
}

/** See `Member.start`. */
export function startMember(settings: MemberSettings, deps: KvorumDeps): Promise<KvorumMember> {
  return Member.start(settings, deps, listFeatures(settings, deps));
}
