import { Backup } from "@kvorum/proto";
import { unaryWithHeader } from "../../api/caller-scope.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { MethodRegistration } from "../../transport/rpc/service.ts";
import type { BackupService } from "./archiver/backup-service.ts";
import type { RestoreService } from "./live-restore/restore-service.ts";

export interface BackupServices {
  readonly service: BackupService;
  readonly restores: RestoreService;
}

/** The `kvorumpb.Backup` service. */
export function backupMethods(
  member: MemberInterface,
  { service, restores }: BackupServices,
): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  return [
    handle(Backup.status, (scoped) => {
      scoped.checkRoot();
      return service.refreshedStatus();
    }),
    handle(Backup.snapshot, async (scoped) => {
      // A shadow member archives without its peers' support.
      if (!service.isShadow) await scoped.requireExtension("continuous backup");
      scoped.checkRoot();
      return service.requestSnapshot(scoped.getCaller);
    }),
    handle(Backup.restore, async (scoped, request) => {
      await scoped.requireExtension("live restore");
      scoped.checkRoot();
      return restores.step(request, scoped.getCaller);
    }),
  ];
}
