/** The cluster's side of a join: invitations, and admitting and promoting new members. `joiner/` is the other side. */
import type { MembershipAudit } from "../../base/lib/membership-audit.ts";
import type { Feature, RunningFeature } from "../../member/feature.ts";
import { requestTimeoutMs } from "../../member/member-options.ts";
import { LeaderRoutine } from "../../member/routines/leader-routine.ts";
import { InvitationService } from "./invitation-service.ts";
import { JoiningMembers } from "./joining-members.ts";
import { memberMethods } from "./member-methods.ts";
import { invitationMethods, type JoinConfig } from "./methods.ts";

export interface JoinDeps {
  readonly joinConfig: JoinConfig;
  readonly auditMembership?: MembershipAudit | undefined;
}

export interface RunningJoin extends RunningFeature {
  readonly service: InvitationService;
  readonly joining: JoiningMembers;
  readonly audit: MembershipAudit;
  /** Waits for a limited time while this member is a learner that the leader is to promote. */
  readonly awaitPromotion: () => Promise<void>;
}

const LEARNER_CHECK_INTERVAL_MS = 500;

export function joinFeature({ joinConfig, auditMembership }: JoinDeps): Feature<RunningJoin> {
  const audit = auditMembership ?? (() => () => {});
  return {
    attach(host) {
      const { env } = host.deps;
      const { driver, transport, catchUps } = host.core;
      const { identity } = host.opened;
      const joining = new JoiningMembers({
        ...host,
        ...env,
        driver,
        catchUps,
        audit,
        isConnected: (id) => id === identity.memberId || transport.activeSince(id) !== undefined,
        timeoutMs: host.settings.flags["join-timeout"],
      });
      const service = new InvitationService({ ...host, identity, env, joining });
      const promotion = new LeaderRoutine({
        ...env,
        name: "promote invited members",
        intervalMs: LEARNER_CHECK_INTERVAL_MS,
        // Followers track the learners too.
        isLeader: () => true,
        run: () => joining.check(),
      });
      return {
        service,
        joining,
        audit,
        awaitPromotion: () =>
          joining.awaitPromotion(identity.memberId, requestTimeoutMs(host.settings)),
        tick: (nowMs) => promotion.tick(nowMs),
        api: (member) => {
          const api = invitationMethods(member, { service, joinConfig, clock: env.clock });
          return { ...api, methods: [...api.methods, ...memberMethods(member, host)] };
        },
      };
    },
  };
}
