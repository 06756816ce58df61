import { BackupStatus, EtcdErrors, hasStatus } from "@kvorum/proto";
import { commandError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import type { Store } from "../../keyspace/pages.ts";
import { withUnsupportedMessage } from "./with-unsupported-message.ts";

/** The errors name `feature`, such as "continuous backup". `alternative` needs neither Kvorum nor the root role. */
export async function readBackupStatus(
  { client, call }: Store,
  feature: string,
  alternative?: string,
): Promise<BackupStatus> {
  const advice = alternative === undefined ? "" : `; ${alternative}`;
  try {
    const { status } = await withUnsupportedMessage(
      call((options) => client.backup.status(options)),
      `${feature} requires Kvorum, but the endpoint runs etcd${advice}`,
    );
    return status ?? BackupStatus.create({});
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.permissionDenied)) throw error;
    const text = `${formatError(error)}: ${feature} requires the root role${advice}`;
    throw commandError(text, { cause: error });
  }
}
