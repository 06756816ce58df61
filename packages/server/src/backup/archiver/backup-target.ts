import type { BackupSettings } from "../../config/backup-settings.ts";
import type { Env } from "../../env/env.ts";
import { processVariables } from "../../env/process-usage.ts";
import type { BackupSource, BackupTarget, MemberDeps } from "../../member/member-options.ts";
import type { StoreUrl } from "../store/store-url.ts";

/** Does not contact the archive: a member must start even while it is unreachable. */
export async function backupDeps(
  flags: BackupSettings,
  env: Env,
): Promise<Pick<MemberDeps, "backup" | "backupSource">> {
  const { url } = flags;
  const open: BackupSource["open"] = (values) => openBackupTarget(values, env);
  return { backup: url && (await open({ ...flags, url })), backupSource: { flags, open } };
}

async function openBackupTarget(
  settings: BackupSettings & { readonly url: StoreUrl },
  env: Env,
): Promise<BackupTarget> {
  const { url, recipients, retentionMs: ageMs, retentionCount: count } = settings;
  const { openObjectStore } = await import("../store/open-store.ts");
  const age = recipients.length === 0 ? undefined : await import("../format/age.ts");
  return {
    store: await openObjectStore(url, env, processVariables()),
    encryptor: await age?.createEncryptor(recipients),
    retention: { ageMs, count },
    snapshotIntervalMs: settings.snapshotIntervalMs,
    uploadIntervalMs: settings.uploadIntervalMs,
    spoolBytesMax: settings.spoolBytes,
  };
}
