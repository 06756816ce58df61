import { Settings } from "@kvorum/proto";
import type { MemberPort } from "../member/ports.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { Headers } from "./header.ts";
import { unaryFor } from "./caller-scope.ts";
import { requireClusterSupport } from "./cluster-support.ts";

/** The `kvorumpb.Settings` service, a Kvorum extension. */
export function settingsMethods(member: MemberPort): MethodRegistration[] {
  const { complete } = new Headers(member);
  return [
    unaryFor(
      member,
      Settings.change,
      async (scoped, request) => {
        await requireClusterSupport("settingsChange", "cluster settings", scoped);
        return scoped.settings.change(request);
      },
      complete,
    ),
    unaryFor(member, Settings.list, (scoped) => scoped.settings.list(), complete),
  ];
}
