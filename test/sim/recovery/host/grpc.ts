/** The part of grpc-js that the client library uses, connected to simulated members. */
import { EventEmitter } from "node:events";
import { Readable } from "node:stream";
import { GrpcCode } from "@kvorum/proto";
import type { Metadata as Fields } from "../client-port.ts";
import { getHost } from "./host.ts";

const POLL_MS = 100;
const connectivityState = { CONNECTING: 1, READY: 2, TRANSIENT_FAILURE: 3, SHUTDOWN: 4 };

class Metadata {
  readonly fields: Fields = new Map();

  set(name: string, value: string | Uint8Array): void {
    this.fields.set(name, value);
  }

  get(name: string): (string | Uint8Array)[] {
    const value = this.fields.get(name);
    return value === undefined ? [] : [value];
  }
}

type CallArguments = [
  path: string,
  encode: (request: unknown) => Uint8Array,
  decode: (bytes: Uint8Array) => unknown,
  request: unknown,
  metadata: Metadata,
  options: { readonly deadline: number },
];

interface Receiver {
  readonly events: EventEmitter;
  readonly onMessage: (message: unknown) => void;
  readonly onEnd: (error: Error | null) => void;
}

interface CallListener {
  readonly onReceiveMetadata: (headers: Metadata) => void;
  readonly onReceiveMessage: (bytes: unknown) => void;
  readonly onReceiveStatus: (status: object) => void;
}

class Client {
  readonly #target: string;
  readonly #host = getHost();
  readonly #clock = this.#host.clock;

  constructor(target: string) {
    this.#target = target;
  }

  getChannel(): this {
    return this;
  }

  getConnectivityState(): number {
    const port = this.#host.findPort(this.#target);
    if (port === undefined) return connectivityState.TRANSIENT_FAILURE;
    return port.servesRpcs ? connectivityState.READY : connectivityState.CONNECTING;
  }

  watchConnectivityState(state: number, deadline: number, onChange: () => void): void {
    this.#clock.setTimer(POLL_MS, () => {
      if (this.getConnectivityState() !== state) onChange();
      else this.watchConnectivityState(state, deadline, onChange);
    });
  }

  createCall(path: string, deadline: number): object {
    let metadata: Metadata;
    let listener: CallListener;
    let cancel: (() => void) | undefined;
    return {
      start: (...args: [Metadata, CallListener]) => void ([metadata, listener] = args),
      sendMessageWithContext: (_context: unknown, request: Uint8Array) => {
        cancel = this.#call(
          [path, () => request, (bytes) => bytes, request, metadata, { deadline }],
          {
            events: new EventEmitter().on("metadata", listener.onReceiveMetadata),
            onMessage: listener.onReceiveMessage,
            onEnd: (error) => listener.onReceiveStatus(error ?? { code: GrpcCode.OK }),
          },
        );
      },
      cancelWithStatus: () => cancel?.(),
      startRead: () => {},
      halfClose: () => {},
    };
  }

  makeServerStreamRequest(...args: CallArguments): Readable {
    const events = new Readable({ objectMode: true, read: () => {} });
    const cancel = this.#call(args, {
      events,
      onMessage: (message) => void events.push(message),
      onEnd: (error) => void (error === null ? events.push(null) : events.destroy(error)),
    });
    return Object.assign(events, { cancel });
  }

  /** The end of the command stops its timers. */
  close(): void {}

  /** Returns a function that cancels the call. */
  #call(
    [path, encode, decode, request, metadata, { deadline }]: CallArguments,
    { events, onMessage, onEnd }: Receiver,
  ): () => void {
    const clock = this.#clock;
    const port = this.#host.findPort(this.#target);
    const ended = new AbortController();
    const deliver = (action: () => void): void =>
      void clock.setTimer(1, () => ended.signal.aborted || action());
    const end = (code: number, details: string): void =>
      deliver(() => {
        ended.abort();
        onEnd(code === 0 ? null : Object.assign(new Error(details), { code, details }));
      });
    const poll = (): void => {
      if (port?.isOpen !== true) end(GrpcCode.Unavailable, "Connection dropped");
      else if (clock.wallMs() >= deadline) end(GrpcCode.DeadlineExceeded, "Deadline exceeded");
      else if (!ended.signal.aborted) clock.setTimer(POLL_MS, poll);
    };
    poll();
    port?.call(path, encode(request), {
      metadata: metadata.fields,
      signal: ended.signal,
      onHeaders: (fields) =>
        deliver(() => events.emit("metadata", Object.assign(new Metadata(), { fields }))),
      onMessage: (bytes) => deliver(() => onMessage(decode(bytes))),
      onEnd: end,
    });
    return () => end(GrpcCode.Canceled, "Cancelled on client");
  }
}

export const simGrpc: object = {
  Client,
  Metadata,
  connectivityState,
  // A simulated name has one address, so no resolver runs.
  experimental: { registerResolver: () => {} },
  credentials: { createInsecure: () => ({ _createSecureConnector: () => undefined }) },
};
