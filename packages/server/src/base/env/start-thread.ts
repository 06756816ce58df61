import { extname } from "node:path";
import { Worker } from "node:worker_threads";

/** Runs the module `name` in a worker thread. The module is in the same directory as the one at `callerUrl`. */
export function startThread(name: string, callerUrl: string, workerData: unknown): Worker {
  const isSource = extname(callerUrl) === ".ts";
  const execArgv = isSource ? ["--conditions=source"] : [];
  return new Worker(new URL(name + (isSource ? ".ts" : ".js"), callerUrl), {
    execArgv,
    workerData,
  });
}
