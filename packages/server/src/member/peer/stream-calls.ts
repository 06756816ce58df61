/**
 * Forwards lease requests on the Raft stream. An HTTP/1.1 connection carries one request per round trip, whereas the
 * stream carries any number, needs no handshake, and returns each result as soon as it is ready.
 *
 * The calls of one event-loop iteration form one frame: `CALLS_MARK` and a JSON array. Their results return in the
 * reverse direction as lines of JSON, which never contain the bytes of a link heartbeat or an ack.
 */
import type { Writable } from "node:stream";
import { EtcdError, LeaseTimeToLiveResponse, ResponseHeader } from "@kvorum/proto";
import type { Clock, Timer } from "../../base/env/env.ts";
import type { PeerRequests } from "../interfaces.ts";
import { frameHeader } from "./framing.ts";
import { NoResponseError } from "./peer-client.ts";
import { toPeerError } from "./peer-error.ts";
import { STREAM_BUFFERED_BYTES_MAX } from "./protocol.ts";

/** No Raft message starts with this byte. */
const CALLS_MARK = 0xff;

type Method = "renew" | "timeToLive";
type Call = [sequence: number, method: Method, leaseId: string];
/** A renewal returns only the TTL. */
type Values = [ttl: number, grantedTtl?: number, revision?: number];
type Result = [sequence: number, outcome: Values | { code: number; message: string }];

export type LeaseRequests = Pick<PeerRequests, "leaseRenew" | "leaseTimeToLive">;

interface PendingCall {
  readonly deadlineMs: number;
  readonly resolve: (values: Values) => void;
  readonly reject: (error: Error) => void;
}

/** The calling side of one connection. Its callers bound the number of pending calls. */
export class StreamCalls {
  readonly #stream: Writable;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  /** By sequence number, oldest first. */
  readonly #pending = new Map<number, PendingCall>();
  #unsent: Call[] = [];
  #sequence = 0;
  #timer: Timer | undefined;
  /** The bytes of an incomplete line, one per character. */
  #partial = "";

  constructor(stream: Writable, clock: Clock, timeoutMs: number) {
    this.#stream = stream;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    stream.once("close", () => {
      this.#timer?.cancel();
      this.#rejectUntil(Infinity, new Error("the stream to the peer was closed"));
    });
  }

  async renew(id: bigint): Promise<number> {
    return (await this.#call("renew", id))[0];
  }

  async timeToLive(ID: bigint): Promise<LeaseTimeToLiveResponse> {
    const [TTL, grantedTTL = 0, revision = 0] = await this.#call("timeToLive", ID);
    const header = ResponseHeader.create({ revision });
    return LeaseTimeToLiveResponse.create({ header, ID, TTL, grantedTTL });
  }

  /** Call with everything that the peer sends. Throws if it is malformed. */
  receive(chunk: Buffer): void {
    const lines = chunk.toString("latin1").split("\n");
    lines[0] = this.#partial + lines[0];
    this.#partial = skipLinkBytes(lines.pop()!);
    if (this.#partial.length > STREAM_BUFFERED_BYTES_MAX) throw new RangeError("line too long");
    for (const line of lines) {
      const results = JSON.parse(Buffer.from(skipLinkBytes(line), "latin1").toString()) as Result[];
      for (const [sequence, outcome] of results) {
        const call = this.#pending.get(sequence);
        if (Array.isArray(outcome)) call?.resolve(outcome);
        else call?.reject(new EtcdError(outcome.code, outcome.message));
        this.#pending.delete(sequence);
      }
    }
  }

  #call(method: Method, id: bigint): Promise<Values> {
    const sequence = this.#sequence++;
    this.#unsent.push([sequence, method, String(id)]);
    if (this.#unsent.length === 1) this.#clock.defer(() => this.#flush());
    this.#timer ??= this.#clock.setTimer(this.#timeoutMs, () => this.#expire());
    const deadlineMs = this.#clock.monotonicMs() + this.#timeoutMs;
    return new Promise((resolve, reject) => {
      this.#pending.set(sequence, { deadlineMs, resolve, reject });
    });
  }

  #flush(): void {
    const json = Buffer.from(JSON.stringify(this.#unsent));
    this.#unsent = [];
    if (!this.#stream.writable) return;
    this.#stream.write(Buffer.concat([frameHeader(1 + json.length), Buffer.of(CALLS_MARK), json]));
  }

  #expire(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#rejectUntil(nowMs, new NoResponseError(`no response within ${this.#timeoutMs} ms`));
    const [oldest] = this.#pending.values();
    this.#timer = oldest && this.#clock.setTimer(oldest.deadlineMs - nowMs, () => this.#expire());
  }

  #rejectUntil(deadlineMs: number, error: Error): void {
    for (const [sequence, call] of this.#pending) {
      if (call.deadlineMs > deadlineMs) return;
      this.#pending.delete(sequence);
      call.reject(error);
    }
  }
}

/** Removes the link heartbeats and acks that precede a line. */
function skipLinkBytes(text: string): string {
  const start = text.indexOf("[");
  return start < 0 ? "" : text.slice(start);
}

export function isCallFrame(frame: Buffer): boolean {
  return frame[0] === CALLS_MARK;
}

/** The responding side of one connection. */
export class StreamCallServer {
  readonly #stream: Writable;
  readonly #clock: Clock;
  readonly #host: LeaseRequests;
  #unsent: Result[] = [];

  constructor(stream: Writable, clock: Clock, host: LeaseRequests) {
    this.#stream = stream;
    this.#clock = clock;
    this.#host = host;
  }

  /** Throws if the frame is malformed. */
  serve(frame: Buffer): void {
    for (const [sequence, method, id] of JSON.parse(frame.toString("utf8", 1)) as Call[]) {
      this.#run(method, BigInt.asIntN(64, BigInt(id))).then(
        (values) => this.#respond([sequence, values]),
        (error: unknown) => this.#respond([sequence, toPeerError(error)]),
      );
    }
  }

  async #run(method: Method, ID: bigint): Promise<Values> {
    if (method === "renew") return [await this.#host.leaseRenew(ID)];
    if (method !== "timeToLive") throw new Error("unknown method");
    const { TTL, grantedTTL, header } = await this.#host.leaseTimeToLive({ ID, keys: false });
    return [TTL, grantedTTL, header?.revision ?? 0];
  }

  #respond(result: Result): void {
    this.#unsent.push(result);
    if (this.#unsent.length > 1) return;
    this.#clock.defer(() => {
      const stream = this.#stream;
      if (stream.writableLength > STREAM_BUFFERED_BYTES_MAX) stream.destroy();
      if (stream.writable) stream.write(`${JSON.stringify(this.#unsent)}\n`);
      this.#unsent = [];
    });
  }
}
