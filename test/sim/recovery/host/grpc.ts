/** The dialer of the client library, connected to simulated members. */
import { GrpcCode } from "@kvorum/proto";
import { toFrame } from "../../../../packages/client/src/transport/call.ts";
import type { ClientPort, Metadata as Fields } from "../client-port.ts";
import { getHost } from "./host.ts";

const POLL_MS = 100;
const PREFIX_BYTES = 5;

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

interface CallListener {
  readonly onReceiveMetadata: (headers: Metadata) => void;
  readonly onReceiveMessage: (bytes: unknown) => void;
  readonly onReceiveStatus: (status: object) => void;
}

class Session {
  readonly streamsMax = Infinity;
  readonly isDestroyed = false;
  readonly queuedFrames = 0;
  readonly #clock = getHost().clock;
  readonly #port: ClientPort;
  #isClosed = false;

  constructor(port: ClientPort) {
    this.#port = port;
  }

  onDisconnect(listener: (hadTooManyPings: boolean) => void): void {
    this.#clock.setTimer(POLL_MS, () => {
      if (!this.#port.isOpen || !this.#port.servesRpcs) listener(false);
      else if (!this.#isClosed) this.onDisconnect(listener);
    });
  }

  /** No simulated command opens a bidirectional stream, so the first request starts the call. */
  startCall(path: string, metadata: Metadata, listener: CallListener): object {
    const ended = new AbortController();
    const deliver = (action: () => void): void =>
      void this.#clock.setTimer(1, () => ended.signal.aborted || action());
    const end = (code: number, details: string): void =>
      deliver(() => {
        ended.abort();
        listener.onReceiveStatus({ code, details });
      });
    const poll = (): void => {
      if (!this.#port.isOpen) end(GrpcCode.Unavailable, "Connection dropped");
      else if (!ended.signal.aborted) this.#clock.setTimer(POLL_MS, poll);
    };
    poll();
    const send = (_context: unknown, frame: Buffer): void =>
      this.#port.call(path, frame.subarray(PREFIX_BYTES), {
        metadata: metadata.fields,
        signal: ended.signal,
        onHeaders: (fields) =>
          deliver(() => listener.onReceiveMetadata(Object.assign(new Metadata(), { fields }))),
        onMessage: (bytes) => deliver(() => listener.onReceiveMessage(toFrame(bytes))),
        onEnd: end,
      });
    return { sendMessageWithContext: send, end, startRead() {}, halfClose() {} };
  }

  cancelCall(
    call: { end(code: number, details: string): void },
    code: number,
    details: string,
  ): void {
    call.end(code, details);
  }

  ping(onResponse: () => void): void {
    onResponse();
  }

  setKeepsProcessAlive(): void {}

  close(): void {
    this.#isClosed = true;
  }
}

class Dialer {
  readonly #target: string;
  #isCanceled = false;

  constructor({ target }: { readonly target: string }) {
    this.#target = target;
  }

  start(onEnd: (dialed: object | undefined) => void, delayMs = 1): void {
    const host = getHost();
    host.clock.setTimer(delayMs, () => {
      if (this.#isCanceled) return;
      const port = host.findPort(this.#target);
      if (port?.servesRpcs === false) return this.start(onEnd, POLL_MS);
      onEnd(port && { session: new Session(port), socket: { bytesRead: 0 }, handshakeMs: 0 });
    });
  }

  cancel(): void {
    this.#isCanceled = true;
  }
}

export const simGrpc: object = { Dialer, Metadata };
