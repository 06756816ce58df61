/**
 * Delays the empty appends that only announce a commit index, so that the next append can announce it instead. That
 * saves a third of the messages of a lone write, and a wakeup of each follower.
 *
 * A follower permits the delay in the context of its acknowledgments, while none of its clients waits for a commit.
 * etcd and earlier releases neither set nor read that context.
 */
import type { Clock, Timer } from "../../env/env.ts";
import type { Message, NodeId } from "../../raft/messages.ts";

/** Bounds what the delay adds to the staleness of a serializable read. */
const DELAY_MS = 10;
const PERMITS_DELAY = Uint8Array.of(1);

export function isCommitNotice({ type, entries }: Message): boolean {
  return type === "MsgApp" && entries.length === 0;
}

/** Marks a follower's outgoing acknowledgments. */
export function permitDelay(messages: readonly Message[]): void {
  for (const message of messages) {
    if (message.type === "MsgAppResp" && !message.reject) message.context = PERMITS_DELAY;
  }
}

export class CommitNotices {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #send: (messages: Message[]) => void;
  /** The followers that permit the delay. */
  readonly #idle = new Set<NodeId>();
  /** At most one per follower. */
  readonly #delayed: Message[] = [];
  #timer: Timer | undefined;

  constructor(clock: Pick<Clock, "setTimer">, send: (messages: Message[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /**
   * Call for each message from a peer. An unmarked acknowledgment releases its notice. A forwarded proposal or read also
   * ends the delay, but sends nothing, because the append or the response that it causes announces the commit.
   */
  onMessage({ type, from, context }: Message): void {
    if (type === "MsgHeartbeatResp") return;
    if (type === "MsgAppResp" && context.length > 0) this.#idle.add(from);
    else if (this.#idle.delete(from) && type === "MsgAppResp") {
      const notice = this.#take(from);
      if (notice !== undefined) this.#send([notice]);
    }
  }

  /**
   * Returns the messages to send now, and keeps the others. Nothing waits during a membership change, because a leader that
   * removes itself stops soon afterward, and its followers must know of that by then.
   */
  delay(messages: readonly Message[], isChangingMembership = false): Message[] {
    if (isChangingMembership) this.#idle.clear();
    const due: Message[] = [];
    for (const message of messages) {
      const earlier = this.#take(message.to);
      if (earlier !== undefined && message.type !== "MsgApp") due.push(earlier);
      const mayWait = isCommitNotice(message) && this.#idle.has(message.to);
      (mayWait ? this.#delayed : due).push(message);
    }
    if (this.#delayed.length === 0) this.#cancelTimer();
    else this.#timer ??= this.#clock.setTimer(DELAY_MS, () => this.flush());
    return due;
  }

  flush(): void {
    this.#cancelTimer();
    if (this.#delayed.length > 0) this.#send(this.#delayed.splice(0));
  }

  #take(follower: NodeId): Message | undefined {
    const position = this.#delayed.findIndex(({ to }) => to === follower);
    return position < 0 ? undefined : this.#delayed.splice(position, 1)[0];
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
