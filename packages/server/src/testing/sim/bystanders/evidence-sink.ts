import { type ApiMethod, Auth, Watch } from "@kvorum/proto";

export type CallKind = "write" | "read" | "watch" | "login";

/** Receives what shows which safeguards have acted in a run. `test/safeguards/evidence.ts` implements it. */
export interface EvidenceSink {
  addLog(message: string): void;
  addMetrics(text: string): void;
  addError(message: string, call: CallKind): void;
  /** Takes the name of product code that has acted without a message or a metric. */
  addObservation(name: string): void;
}

export function getCallKind({ path, options }: ApiMethod<unknown, unknown>): CallKind {
  if (path === Watch.watch.path) return "watch";
  if (path === Auth.authenticate.path) return "login";
  return options.idempotency === "no-side-effects" ? "read" : "write";
}
