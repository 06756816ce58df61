/** Asks one endpoint about its cluster, beside the calls of the command. */
import { type Client, type ClientOptions, createClient, type Identity } from "@kvorum/client";
import type { Member } from "@kvorum/proto";

export class Probe {
  readonly endpoint: string;
  readonly #client: Client;

  /** Without `waitsForMember`, a probe gives up when a connection is refused, instead of waiting for the member to come back. */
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

  /** For servers that do not tell their id in a watch: learners and proxies. Needs a user if there are any. */
  async identifyByStatus(timeoutMs: number): Promise<Identity | undefined> {
    const { header } = await this.#client.maintenance.status(this.endpoint, { timeoutMs });
    return header && { ...header, endpoint: this.endpoint };
  }

  /** As this member knows them, so it needs no leader. */
  async members(timeoutMs: number): Promise<readonly Member[]> {
    return (await this.#client.cluster.memberList({ linearizable: false, timeoutMs })).members;
  }

  close(): void {
    this.#client.close();
  }
}
