/**
 * Sends Raft messages to one peer on two streams, so that heartbeats, votes and calls do not wait behind entries. Priorities
 * on one connection would not do, because the kernel's send buffer holds seconds of data for a thin link.
 *
 * Every release accepts a second stream. Only the control stream reports the link's state and round-trip time.
 */
import type { ServerResponse } from "node:http";
import { payloadsSize } from "../raft/log/entry-size.ts";
import type { Message } from "../raft/messages.ts";
import { OutgoingStream, type OutgoingStreamOptions } from "./outgoing-stream.ts";
import { Traffic } from "./traffic.ts";

/** While the bulk stream is being dialed, a batch with at most this payload uses the control stream. */
const CONTROL_PAYLOAD_BYTES_MAX = 16 * 1024;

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

  constructor(urls: readonly string[], options: OutgoingStreamOptions) {
    this.#options = options;
    this.control = new OutgoingStream(urls, {
      ...options,
      onUp: (url) => {
        this.#openBulk(url);
        options.onUp(url);
      },
      onDialFailed: () => {
        this.#bulk?.close();
        this.#bulk = undefined;
        options.onDialFailed();
      },
    });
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

  close(): void {
    this.control.close();
    this.#bulk?.close();
  }

  #chooseStream(messages: readonly Message[]): OutgoingStream {
    const bulk = this.#bulk;
    if (bulk?.isConnected === true) return bulk;
    if (bulk === undefined || bulk.hasDialFailed) return this.control;
    const bytes = messages.reduce((total, { entries }) => total + payloadsSize(entries), 0);
    return bytes > CONTROL_PAYLOAD_BYTES_MAX ? bulk : this.control;
  }

  #write(stream: OutgoingStream, messages: readonly Message[]): readonly Message[] {
    const bytes = stream.send(messages);
    if (bytes === undefined) return messages;
    this.#options.traffic.sentBytes += bytes;
    return [];
  }

  #openBulk(url: string): void {
    if (this.#bulk !== undefined) return this.#bulk.setUrls([url]);
    this.#bulk = new OutgoingStream([url], {
      ...this.#options,
      traffic: new Traffic(),
      onUp: ignore,
      onDown: ignore,
      onDialFailed: ignore,
      onRemoved: ignore,
      onClusterMismatch: ignore,
    });
  }
}
