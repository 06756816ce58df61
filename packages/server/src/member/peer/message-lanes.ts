/**
 * Sends Raft messages to one peer on two streams, so that heartbeats, votes and calls do not wait behind entries. Priorities
 * on one connection would not do, because the kernel's send buffer holds seconds of data for a thin link.
 *
 * A bulk stream that has timed out beside a working control stream is probed, and the
 * link is reported as stalled until a probe gets through.
 */
import type { ServerResponse } from "node:http";
import { payloadsSize } from "../../consensus/raft/log/entry-size.ts";
import type { Message } from "../../consensus/raft/messages.ts";
import { type LinkFailure, OutgoingStream, type OutgoingStreamOptions } from "./outgoing-stream.ts";
import { LINK_HEARTBEAT_INTERVAL_MS } from "./protocol.ts";
import { Traffic } from "./traffic.ts";

/** While the bulk stream is being dialed, a batch with at most this payload uses the control stream. */
const CONTROL_PAYLOAD_BYTES_MAX = 16 * 1024;
/** While it is being probed, the batch must fit into a small packet, or it could block the control stream too. */
const SMALL_PAYLOAD_BYTES_MAX = 512;

const STALLED: LinkFailure = {
  error: "heartbeats arrive, but large messages do not",
  errorKind: "stalled",
};

/**
 * True for the messages that carry entries, and for those that must not overtake them. An empty append would be rejected,
 * and a transferee campaigns only with the configuration that it knows to be committed.
 */
export function isBulk({ type }: Message): boolean {
  return type === "MsgApp" || type === "MsgProp" || type === "MsgTimeoutNow";
}

const ignore = (): void => undefined;

export class MessageLanes {
  readonly control: OutgoingStream;
  readonly #options: OutgoingStreamOptions;
  /** Exists from when the control stream connects until one of its dials fails, so a peer that is down is dialed once. */
  #bulk: OutgoingStream | undefined;

  constructor(url: string, options: OutgoingStreamOptions) {
    this.#options = options;
    this.control = new OutgoingStream(url, {
      ...options,
      onUp: () => {
        this.#openBulk(url);
        options.onUp();
      },
      onDialFailed: () => {
        this.#bulk?.close();
        this.#bulk = undefined;
        options.onDialFailed();
      },
    });
  }

  /** Why some or all messages do not reach the peer. */
  get failure(): LinkFailure | undefined {
    const { clock, traffic } = this.#options;
    const sinceMs = this.#bulk?.probingSinceMs ?? Infinity;
    const isOverdue =
      clock.monotonicMs() - sinceMs > LINK_HEARTBEAT_INTERVAL_MS + traffic.recoveryMs;
    // If the bulk stream cannot be dialed, the control stream carries everything.
    const isStalled = isOverdue && this.#bulk?.hasDialFailed === false;
    return this.control.failure ?? (isStalled ? STALLED : undefined);
  }

  get queuedBytes(): number {
    return this.control.queuedBytes + (this.#bulk?.queuedBytes ?? 0);
  }

  /** Returns the messages that were dropped. */
  send(messages: readonly Message[]): readonly Message[] {
    const bulk = messages.filter(isBulk);
    if (bulk.length === 0) return this.#write(this.control, messages);
    if (bulk.length === messages.length) return this.#write(this.#chooseStream(bulk), bulk);
    const others = messages.filter((message) => !isBulk(message));
    return [...this.#write(this.#chooseStream(bulk), bulk), ...this.#write(this.control, others)];
  }

  acceptCallback(token: string, response: ServerResponse): boolean {
    return [this.control, this.#bulk].some((stream) => stream?.acceptCallback(token, response));
  }

  drain(): void {
    this.control.drain();
    this.#bulk?.drain();
  }

  close(): void {
    this.control.close();
    this.#bulk?.close();
  }

  #chooseStream(messages: readonly Message[]): OutgoingStream | undefined {
    const bulk = this.#bulk;
    if (bulk === undefined || bulk.hasDialFailed) return this.control;
    const isProbing = bulk.probingSinceMs !== undefined;
    if (bulk.isConnected && !isProbing) return bulk;
    const bytes = messages.reduce((total, { entries }) => total + payloadsSize(entries), 0);
    const bytesMax = isProbing ? SMALL_PAYLOAD_BYTES_MAX : CONTROL_PAYLOAD_BYTES_MAX;
    return bytes > bytesMax ? undefined : this.control;
  }

  #write(stream: OutgoingStream | undefined, messages: readonly Message[]): readonly Message[] {
    const bytes = stream?.send(messages);
    if (bytes === undefined) return messages;
    this.#options.traffic.sentBytes += bytes;
    return [];
  }

  #openBulk(url: string): void {
    this.#bulk ??= new OutgoingStream(url, {
      ...this.#options,
      traffic: new Traffic(),
      onUnconfirmed: () => {
        if (this.control.failure === undefined) this.#bulk?.probe();
      },
      onUp: ignore,
      onConfirmed: ignore,
      onDown: ignore,
      onDialFailed: ignore,
      onRemoved: ignore,
      onClusterMismatch: ignore,
    });
  }
}
