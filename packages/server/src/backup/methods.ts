import { Backup } from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { unaryWithHeader } from "../api/caller-scope.ts";
import { requireClusterSupport } from "../api/cluster-support.ts";

/** The `kvorumpb.Backup` service, a Kvorum extension. */
export function backupMethods(member: MemberInterface): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  return [
    handle(Backup.status, (scoped) => scoped.continuousBackup.status()),
    handle(Backup.snapshot, async (scoped) => {
      await requireClusterSupport("backup", "continuous backup", scoped);
      return scoped.continuousBackup.snapshot();
    }),
    handle(Backup.restore, async (scoped, request) => {
      await requireClusterSupport("live-restore", "live restore", scoped);
      return scoped.continuousBackup.restore(request);
    }),
  ];
}
