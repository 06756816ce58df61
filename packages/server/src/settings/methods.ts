import { isBackupSetting, Settings } from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { unaryWithHeader } from "../api/caller-scope.ts";
import { requireClusterSupport } from "../api/cluster-support.ts";

/** The `kvorumpb.Settings` service, a Kvorum extension. */
export function settingsMethods(member: MemberInterface): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  return [
    handle(Settings.change, async (scoped, request) => {
      await requireClusterSupport("settings", "cluster settings", scoped);
      if ([...request.set.map(({ flag }) => flag), ...request.unset].some(isBackupSetting)) {
        await requireClusterSupport("backup-settings", "cluster-wide backup settings", scoped);
      }
      return scoped.settings.change(request);
    }),
    handle(Settings.list, (scoped) => scoped.settings.list()),
  ];
}
