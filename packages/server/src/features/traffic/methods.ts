import { Traffic } from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { MethodRegistration } from "../../transport/rpc/service.ts";
import {
  limitName,
  limitSetting,
  protectionName,
  protectionSetting,
} from "../../store/state/traffic-rules.ts";
import { unaryWithHeader } from "../../api/caller-scope.ts";
import type { TrafficService } from "./traffic-service.ts";

/** The `kvorumpb.Traffic` service. */
export function trafficMethods(
  member: MemberInterface,
  service: TrafficService,
): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  return [
    handle(Traffic.top, (scoped, request) => service.top(request, scoped.getCaller())),
    handle(Traffic.clientList, (scoped, request) =>
      service.clientList(request, scoped.getCaller()),
    ),
    handle(Traffic.clientKill, (scoped, request) =>
      service.clientKill(request, scoped.getCaller()),
    ),
    handle(Traffic.limitList, (scoped) => service.limitList(scoped.getCaller)),
    handle(Traffic.limitSet, async (scoped, { limit }) => {
      scoped.checkRoot();
      const setting = limitSetting(limit);
      await scoped.requireExtension("limits");
      return service.setRule(setting, scoped.getCaller);
    }),
    handle(Traffic.limitUnset, (scoped, { target }) => {
      scoped.checkRoot();
      const missing = `the ${target?.user ? "user" : "prefix"} has no limit`;
      return service.unsetRule(limitName(target), missing, scoped.getCaller);
    }),
    handle(Traffic.protectionList, (scoped) => service.protectionList(scoped.getCaller)),
    handle(Traffic.protectionSet, async (scoped, { protection }) => {
      scoped.checkRoot();
      const setting = protectionSetting(protection);
      await scoped.requireExtension("protected prefixes");
      return service.setRule(setting, scoped.getCaller);
    }),
    handle(Traffic.protectionUnset, (scoped, { prefix }) => {
      scoped.checkRoot();
      return service.unsetRule(
        protectionName(prefix),
        "the prefix is not protected",
        scoped.getCaller,
      );
    }),
  ];
}
