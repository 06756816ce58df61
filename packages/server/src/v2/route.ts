/** The parts of etcd v2's API all take a request that was read whole, and return an answer. */
import type { ReadMemory } from "../lib/read-memory.ts";
import type { MemberPort } from "../member/ports.ts";

export interface V2Request {
  readonly method: string;
  /** Decoded, without the query: `/v2/keys/app`. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The headers of the request, with lower-case names. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
  /** The member as this client may use it. */
  readonly member: MemberPort;
  readonly memory?: ReadMemory;
}

export interface V2Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** An object is sent as JSON; undefined for an answer without a body. */
  readonly body?: object | string;
  /** Sent instead of a body: one line of JSON for each, as they come. */
  readonly events?: EventSource;
}

/** Events that are read one after the other. */
export interface EventSource extends AsyncIterable<object> {
  /** Ends them, also for a reader that waits for the next one. Idempotent. */
  close(): void;
}

export type V2Route = (request: V2Request) => Promise<V2Answer>;
