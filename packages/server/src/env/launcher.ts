import type { EventEmitter } from "node:events";
import { coresMax, memoryBytesMax } from "./process-usage.ts";
import { tuneGc } from "./tune-gc.ts";

/** Notifies `bin/kvorum` that this process is serving. It saves the code cache, which must precede any change of V8's flags. */
export function notifyLauncher(isMember: boolean): void {
  const hasLauncher = (process as EventEmitter).emit("kvorum:serving", isMember);
  if (hasLauncher) tuneGc(memoryBytesMax(), coresMax());
}
