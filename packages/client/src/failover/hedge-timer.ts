/**
 * Decides when a read, a write or a stream has waited for long enough on its endpoint. It does no I/O, and the caller
 * supplies the time. `docs/internals/failover.md` has the rules.
 */

/** A wait of this length triggers a probe or a hedge. It is also the interval between probes while the wait lasts. */
export const SLOW_RESPONSE_MS = 500;
/** A write that cannot be sent again waits at least this long, since its member may only have paused. */
const ABANDON_MS = 5000;
/** A larger request may itself be what delays the probes, and a second copy would halve its bandwidth. */
const SMALL_BYTES_MAX = 32 * 1024;
/** An upload that is slower than 128 kbit/s counts as stalled. */
const UPLOAD_BYTES_PER_MS_MIN = 16;
/** A proxy that balances requests may give several hedges to the same failed member, so these have no backoff. */
const BALANCED_HEDGES = 3;

/** The latest response of one kind on a connection. */
export interface Progress {
  /** The latest time at which a request was sent that has had its response. */
  sentAt: number;
  receivedAt: number;
}

/** What a new connection has found at an endpoint whose probe has failed. */
export type Confirmation = "down" | "idle link" | "full link";

/** The state of the endpoint of an attempt at one moment. */
export interface EndpointView {
  readonly now: number;
  /** True if the endpoint has failed its probe, and another has done better since. */
  readonly isSuperseded: boolean;
  /** True if the client has stopped using the connection without a fault, and has a healthy one. */
  readonly isReplaced: boolean;
  /** False if the only endpoint is a member's own URL. */
  readonly mayReachAnother: boolean;
  readonly balancesRequests: boolean;
  /** True while a large response is arriving, behind which others may be queued. */
  readonly isTransferring: boolean;
  readonly handshakeMs: number;
  readonly calls: Readonly<Progress>;
  readonly writes: Readonly<Progress>;
  /** The last time that any data was seen arriving. */
  readonly readAt: number;
  readonly confirmation: Confirmation | undefined;
}

export interface Wait {
  /** Since when a response has been outstanding, or Infinity. */
  readonly since: number;
  /** Half of the time that the attempt had until its deadline. */
  readonly halfTimeoutMs: number;
  /** The number of earlier hedges. */
  readonly hedges: number;
  readonly isWrite: boolean;
  /** False if another attempt could apply the write twice. */
  readonly canRepeat: boolean;
  /** How long a healthy member takes: as long as for a put, any time, or so long that time alone shows nothing. */
  readonly duration: "short" | "unknown" | "long";
  readonly requestBytes: number;
}

/** "leave" starts another attempt if that is safe, and otherwise gives up. */
export type TimerAction = "wait" | "probe" | "confirm" | "leave";

export function checkTimer(wait: Wait, view: EndpointView): TimerAction {
  const isSmall = wait.requestBytes <= SMALL_BYTES_MAX;
  if (view.isSuperseded) {
    if (wait.canRepeat) return isSmall || isUploadStalled(wait, view) ? "leave" : "confirm";
    if (wait.duration === "long" || !isOverdue(wait, view)) return "wait";
    return view.confirmation === "down" ? "leave" : "confirm";
  }
  if (wait.canRepeat && isSmall && isHedgeDue(wait, view)) return "leave";
  // Behind a round-robin proxy, a probe between two hedges could give both to the same member.
  const probeMs = SLOW_RESPONSE_MS * (view.balancesRequests ? BALANCED_HEDGES : 1);
  return view.now - wait.since >= probeMs ? "probe" : "wait";
}

/** Reports whether an attempt that has nowhere else to go should be given up. */
export function isOverdue({ since }: Wait, { isSuperseded, now }: EndpointView): boolean {
  return isSuperseded && now - since >= ABANDON_MS;
}

/** A member can pass its probes and still lose one request, and a proxy may give the probes to other members. */
function isHedgeDue(wait: Wait, view: EndpointView): boolean {
  const { since, hedges, isWrite, duration } = wait;
  const { now, balancesRequests } = view;
  if (duration === "long" || !view.mayReachAnother) return false;
  if (!isWrite && view.isTransferring) return false;
  if (!isWrite && hedges === 0 && now - since >= wait.halfTimeoutMs) return true;
  if (duration !== "short" && !balancesRequests) return false;
  const delayMs = Math.max(SLOW_RESPONSE_MS, 4 * view.handshakeMs);
  const doublings = balancesRequests ? Math.max(0, hedges - BALANCED_HEDGES) : hedges;
  if (now - since < delayMs * 2 ** doublings) return false;
  // An endpoint that responds to earlier requests only is overloaded, and a hedge would add to its load.
  const { sentAt, receivedAt } = isWrite ? view.writes : view.calls;
  return now - receivedAt >= delayMs || sentAt - since >= delayMs / 2;
}

/** An upload that fills the link also fails the probes of its endpoint, so a large write needs more evidence. */
function isUploadStalled(wait: Wait, { now, confirmation, readAt }: EndpointView): boolean {
  if (confirmation === "down") return true;
  if (now - wait.since > wait.requestBytes / UPLOAD_BYTES_PER_MS_MIN) return true;
  const isSilent = now - Math.max(wait.since, readAt) >= wait.halfTimeoutMs;
  return confirmation === "idle link" && isSilent && wait.hedges === 0;
}
