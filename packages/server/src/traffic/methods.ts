import { Traffic } from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import {
  limitName,
  limitSetting,
  protectionName,
  protectionSetting,
} from "../state/traffic-rules.ts";
import { unaryWithHeader } from "../api/caller-scope.ts";
import { requireClusterSupport } from "../api/cluster-support.ts";

/** The `kvorumpb.Traffic` service, a Kvorum extension. */
export function trafficMethods(member: MemberInterface): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  return [
    handle(Traffic.top, (scoped, request) => scoped.traffic.top(request)),
    handle(Traffic.clientList, (scoped, request) => scoped.traffic.clientList(request)),
    handle(Traffic.clientKill, (scoped, request) => scoped.traffic.clientKill(request)),
    handle(Traffic.limitList, (scoped) => scoped.traffic.limitList()),
    handle(Traffic.limitSet, async (scoped, { limit }) => {
      scoped.checkRoot();
      const setting = limitSetting(limit);
      await requireClusterSupport("traffic-rules", "limits", scoped);
      return scoped.traffic.setRule(setting);
    }),
    handle(Traffic.limitUnset, (scoped, { target }) => {
      scoped.checkRoot();
      const missing = `the ${target?.user ? "user" : "prefix"} has no limit`;
      return scoped.traffic.unsetRule(limitName(target), missing);
    }),
    handle(Traffic.protectionList, (scoped) => scoped.traffic.protectionList()),
    handle(Traffic.protectionSet, async (scoped, { protection }) => {
      scoped.checkRoot();
      const setting = protectionSetting(protection);
      await requireClusterSupport("traffic-rules", "protected prefixes", scoped);
      return scoped.traffic.setRule(setting);
    }),
    handle(Traffic.protectionUnset, (scoped, { prefix }) => {
      scoped.checkRoot();
      return scoped.traffic.unsetRule(protectionName(prefix), "the prefix is not protected");
    }),
  ];
}
