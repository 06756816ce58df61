import type { EventEmitter } from "node:events";

/** Notifies `bin/kvorum` that this process is serving, so that it can run the work it deferred to speed up startup. */
export function notifyLauncher(isMember: boolean): void {
  (process as EventEmitter).emit("kvorum:serving", isMember);
}
