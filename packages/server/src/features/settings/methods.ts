import { Settings } from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { MethodRegistration } from "../../transport/rpc/service.ts";
import { unaryWithHeader } from "../../api/caller-scope.ts";
import type { SettingsService } from "./settings-service.ts";

/** The `kvorumpb.Settings` service. */
export function settingsMethods(
  member: MemberInterface,
  service: SettingsService,
): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  return [
    handle(Settings.change, async (scoped, request) => {
      await scoped.requireExtension("cluster settings");
      scoped.checkRoot();
      return service.change(request, scoped.getCaller);
    }),
    handle(Settings.list, (scoped) => {
      scoped.checkUser();
      return service.list();
    }),
  ];
}
