/** The protocol between the test and an application process. */
export const PREFIX = "/app/recipes/";
export const TTL_SECONDS = 15;
/** A session must survive a stall of this length. */
export const SHORT_STALL_MS = 4000;

export interface Settings {
  readonly name: string;
  /** The names of all processes, which are the members of the group. */
  readonly names: readonly string[];
  readonly endpoints: readonly string[];
  readonly tls: { readonly caFile: string; readonly certFile: string; readonly keyFile: string };
  /** Without it, the certificate names the user. */
  readonly login: { readonly name: string; readonly password: string } | undefined;
  readonly cachedPrefixes: readonly string[];
}

export type Command =
  | { readonly type: "endpoints"; readonly endpoints: readonly string[] }
  | { readonly type: "stall"; readonly ms: number }
  | { readonly type: "converge" | "stop" };

/** At `at` on the system's monotonic clock, the library told `holder` that it held `resource`. */
export interface Hold {
  readonly resource: string;
  readonly holder: string;
  readonly token: number;
  readonly at: number;
}

export type Counter =
  | "cache comparisons"
  | "group comparisons"
  | "fenced writes"
  | "losses"
  | "stale caches"
  | "restored watches"
  | "certificate reloads"
  | "traced calls";

export type Report =
  | { readonly type: "done"; readonly id: number }
  | { readonly type: "hold"; readonly hold: Hold }
  | { readonly type: "count"; readonly counter: Counter }
  /** An anomaly is a violation unless the cluster's history was replaced in the same round. */
  | { readonly type: "violation" | "anomaly"; readonly text: string };

export function report(message: Report): void {
  if (process.connected) process.send!(message);
}

export function count(counter: Counter): void {
  report({ type: "count", counter });
}
