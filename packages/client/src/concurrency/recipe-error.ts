import { EtcdError, type EtcdStatus } from "@kvorum/proto";

/** etcd's messages for a lost session and a released key begin with "mutex: ", which is right only for a mutex. */
export function recipeError(status: EtcdStatus, cause?: unknown, isMutex = false): EtcdError {
  const message = isMutex ? status.message : status.message.replace("mutex: ", "");
  return new EtcdError(status.code, message, cause === undefined ? undefined : { cause });
}
