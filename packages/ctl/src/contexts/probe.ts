/** Queries one endpoint about its cluster, using a client separate from the command's. */
import { type Client, type ClientOptions, createClient, type Identity } from "@kvorum/client";
import type { Member } from "@kvorum/proto";

export class Probe {
  readonly endpoint: string;
  readonly #client: Client;

  /**
   * Unless `waitsForMember` is set, a probe fails on connection refused instead of waiting for the member to return.
   */
  constructor(
    options: ClientOptions,
    endpoint: string,
    { waitsForMember = false }: { readonly waitsForMember?: boolean } = {},
  ) {
    this.endpoint = endpoint;
    const onWait = (cause: unknown): void => {
      if (cause !== undefined && !waitsForMember) this.close();
    };
    this.#client = createClient({ ...options, endpoints: [endpoint], guard: undefined, onWait });
  }

  identify(timeoutMs: number): Promise<Identity> {
    return this.#client.cluster.identify({ timeoutMs });
  }

  /** Sends no password or token. */
  async readClusterId(timeoutMs: number): Promise<bigint> {
    // A proxy without a backend is not waited for either.
    const options = { timeoutMs, retry: "nonRepeatable" } as const;
    return (await this.#client.cluster.readClusterId(options)).clusterId;
  }

  /**
   * A fallback for learners and proxies, which report no IDs in the watch response that `identify` reads. Requires
   * credentials if auth is enabled.
   */
  async identifyByStatus(timeoutMs: number): Promise<Identity | undefined> {
    const { header } = await this.#client.maintenance.status(this.endpoint, { timeoutMs });
    return header && { ...header, endpoint: this.endpoint };
  }

  /** Returns the member's local view of the membership, which does not require a leader. */
  async members(timeoutMs: number): Promise<readonly Member[]> {
    return (await this.#client.cluster.memberList({ linearizable: false, timeoutMs })).members;
  }

  /** Resolves to the hexadecimal IDs of the members in the backup that the cluster was restored from. */
  async readSourceMemberIds(timeoutMs: number): Promise<readonly string[]> {
    let ids: readonly string[] = [];
    await this.#client.maintenance.status(this.endpoint, {
      timeoutMs,
      onAbout: ({ restore }) => (ids = restore?.sourceMemberIds ?? []),
    });
    return ids;
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** Sends a request to all of `options.endpoints`, and returns the first response. Rejects like `Promise.any`. */
export async function probeAny<T>(
  options: ClientOptions,
  request: (probe: Probe) => Promise<T>,
): Promise<T> {
  using stack = new DisposableStack();
  const probes = options.endpoints.map((endpoint) => stack.use(new Probe(options, endpoint)));
  return await Promise.any(probes.map(request));
}
