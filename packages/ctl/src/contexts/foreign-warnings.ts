/** Warns of endpoints of other clusters, but never advises removing one that serves a restore of the cluster in use. */
import { getScope } from "../advice/invocation-scope.ts";
import type { ProbeSettings } from "./restore-conflict.ts";

export type WarningSettings = Pick<ProbeSettings, "options" | "timeoutMs" | "warn">;

interface ClusterInUse {
  readonly id: bigint;
  readonly endpoints: readonly string[];
}

export class ForeignWarnings {
  readonly #settings: WarningSettings;
  readonly #seen = new Set<string>();

  constructor(settings: WarningSettings) {
    this.#settings = settings;
  }

  /** Prints `text` if the endpoint is unrelated. The command's calls do not wait for that check, but its exit does. */
  add(cluster: ClusterInUse, endpoint: string, text: string): void {
    if (this.#seen.has(text)) return;
    this.#seen.add(text);
    const scope = getScope();
    scope.pendingWarnings = Promise.allSettled([
      scope.pendingWarnings,
      this.#print(cluster, endpoint, text),
    ]);
  }

  async #print(cluster: ClusterInUse, endpoint: string, text: string): Promise<void> {
    const { options, timeoutMs, warn } = this.#settings;
    const { Probe } = await import("./probe.ts");
    const { describeLaterRestore } = await import("./later-restore.ts");
    const openProbe = (url: string) =>
      Promise.resolve(new Probe({ ...options, authToken: undefined }, url));
    warn((await describeLaterRestore({ ...cluster, openProbe, timeoutMs }, endpoint)) ?? text);
  }
}
