import type { Caller } from "./transport/invoker.ts";
import type { ClusterClient } from "./rpc/cluster-client.ts";
import type { CallOptions, ClientOptions } from "./transport/options.ts";
import { toEtcdError } from "./transport/to-etcd-error.ts";

const TIMEOUT_MS = 5000;

/** Keeps a client's endpoints up to date with the members of the cluster. */
export class EndpointSync {
  readonly #caller: Caller;
  readonly #cluster: ClusterClient;
  readonly #options: ClientOptions;
  readonly #timer: NodeJS.Timeout | undefined;
  #isRunning = false;

  /** Syncs every `autoSyncIntervalMs`, if that is set. The timer does not keep the process alive. */
  constructor(caller: Caller, cluster: ClusterClient, options: ClientOptions) {
    this.#caller = caller;
    this.#cluster = cluster;
    this.#options = options;
    const { autoSyncIntervalMs = 0 } = options;
    if (autoSyncIntervalMs > 0) {
      this.#timer = setInterval(() => void this.#runQuietly(), autoSyncIntervalMs);
      this.#timer.unref();
    }
  }

  async run(options?: CallOptions): Promise<void> {
    const { members } = await this.#cluster.memberList(options);
    const usable = members.filter((member) => member.name !== "" && !member.isLearner);
    const endpoints = usable.flatMap((member) => member.clientURLs);
    if (endpoints.length > 0) this.#caller.setEndpoints(endpoints);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Logs a failure instead of throwing it, because the next attempt follows soon. */
  async #runQuietly(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      await this.run({ timeoutMs: TIMEOUT_MS });
    } catch (thrown) {
      const error = toEtcdError(thrown).toRpcString();
      this.#options.log?.("warn", "endpoints could not be synced", { error });
    } finally {
      this.#isRunning = false;
    }
  }
}
