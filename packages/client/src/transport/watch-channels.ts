/**
 * The further HTTP/2 connections of a `Connection`, for the watches that do not fit its server's stream limit. Watches take at
 * most half of the first connection's streams, so that no other call waits behind them.
 */
import type { AnyCall, Channel } from "./channel.ts";

/** The time that gRPC's connection backoff protocol gives an attempt. */
const DIAL_TIMEOUT_MS = 20_000;

export class WatchChannels {
  readonly #channels = new Set<Channel>();
  readonly #dial: (onChange: () => void) => Channel;

  /** `dial` returns a channel that has started to connect. */
  constructor(dial: (onChange: () => void) => Channel) {
    this.#dial = dial;
  }

  /** True once a watch has needed a further connection. */
  get areInUse(): boolean {
    return this.#channels.size > 0;
  }

  start(call: AnyCall, first: Channel): void {
    const streamsMax = first.dialed?.session.streamsMax ?? Infinity;
    if (first.calls + 1 <= streamsMax / 2 || first.state !== "connected") return first.start(call);
    for (const channel of this.#channels) {
      if (!channel.isOpen) this.#channels.delete(channel);
      else if (channel.calls < streamsMax) return channel.enqueue(call);
    }
    // The timer also keeps the process alive, which a socket that is connecting does not.
    const timer = setTimeout(() => channel.close(), DIAL_TIMEOUT_MS);
    const channel = this.#dial(() => clearTimeout(timer));
    this.#channels.add(channel);
    channel.enqueue(call);
    channel.drain();
  }

  /** Lets the running watches continue. Later ones must go where the client's next connection leads. */
  close(): void {
    for (const channel of this.#channels) channel.close();
    this.#channels.clear();
  }
}
