/** The cluster's side of `kvorum --join`: invitations, and admitting and promoting new members. `joiner/` is the other side. */
import type { Feature, RunningFeature } from "../../member/feature.ts";
import { LeaderRoutine } from "../../member/routines/leader-routine.ts";
import { InvitationService } from "./invitation-service.ts";
import { InvitedLearners } from "./invited-learners.ts";
import { invitationMethods, type JoinConfig } from "./methods.ts";

export interface JoinDeps {
  readonly joinConfig: JoinConfig;
}

export interface RunningJoin extends RunningFeature {
  readonly service: InvitationService;
}

const LEARNER_CHECK_INTERVAL_MS = 500;

export function joinFeature({ joinConfig }: JoinDeps): Feature<RunningJoin> {
  return {
    attach(host) {
      const { env } = host.deps;
      const { driver } = host.core;
      const service = new InvitationService({ ...host, identity: host.opened.identity, env });
      const timeoutMs = host.settings.flags["join-timeout"];
      const learners = new InvitedLearners({ ...host, ...env, driver, timeoutMs });
      const promotion = new LeaderRoutine({
        ...env,
        name: "promote invited members",
        intervalMs: LEARNER_CHECK_INTERVAL_MS,
        isLeader: () => driver.isLeader,
        run: () => learners.check(),
      });
      return {
        service,
        tick: (nowMs) => promotion.tick(nowMs),
        api: (member) => invitationMethods(member, { service, joinConfig, clock: env.clock }),
      };
    },
  };
}
