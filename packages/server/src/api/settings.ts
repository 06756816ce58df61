import { Settings } from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { scopedUnary } from "./caller-scope.ts";
import { requireClusterSupport } from "./cluster-support.ts";

/** The `kvorumpb.Settings` service, a Kvorum extension. */
export function settingsMethods(member: MemberInterface): MethodRegistration[] {
  const { complete } = new ResponseHeaders(member);
  return [
    scopedUnary(
      member,
      Settings.change,
      async (scoped, request) => {
        await requireClusterSupport("settingsChange", "cluster settings", scoped);
        return scoped.settings.change(request);
      },
      complete,
    ),
    scopedUnary(member, Settings.list, (scoped) => scoped.settings.list(), complete),
  ];
}
