/**
 * Decides when a read, a write or a stream has waited for long enough on its endpoint. It does no I/O, and the caller
 * supplies the time. `docs/internals/failover.md` has the rules.
 */

/** A wait of this length triggers a probe. It is also the interval between probes while the wait lasts. */
export const SLOW_RESPONSE_MS = 500;
/** A write that has no timeout, or cannot be sent again, waits this long, since its member may only have paused. */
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

/** Describes the result of a new connection to an endpoint whose probe has failed. */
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
  /** True while the client works off a burst of calls, so that an attempt may not have left yet. */
  readonly hasBacklog: boolean;
  /** The last time that a large response was seen arriving, behind which others may be queued. */
  readonly transferAt: number;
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
  /** True for a read, and for a write with an ID. A repeatable write without one may be applied by every attempt. */
  readonly isHarmless: boolean;
  /** True if a healthy member may take so long that time alone shows nothing. */
  readonly isLong: boolean;
  readonly requestBytes: number;
}

/** "leave" starts another attempt if that is safe, and otherwise gives up. */
export type TimerAction = "wait" | "probe" | "confirm" | "leave";

export function checkTimer(wait: Wait, view: EndpointView): TimerAction {
  const isSmall = wait.requestBytes <= SMALL_BYTES_MAX;
  if (view.isSuperseded) {
    if (wait.canRepeat) return isSmall || isUploadStalled(wait, view) ? "leave" : "confirm";
    // The queue of an upload can delay a new connection too, and giving up would leave the outcome unknown.
    if (wait.isLong || !isOverdue(wait, view) || mayBeUploading(wait, view)) return "wait";
    return view.confirmation === "down" ? "leave" : "confirm";
  }
  if (wait.canRepeat && isSmall && isHedgeDue(wait, view)) return "leave";
  // Behind a round-robin proxy, a probe between two hedges could give both to the same member.
  const probeMs = SLOW_RESPONSE_MS * (view.balancesRequests ? BALANCED_HEDGES : 1);
  return view.now - wait.since >= probeMs ? "probe" : "wait";
}

/** Reports whether an attempt that has nowhere else to go should be given up. */
export function isOverdue(wait: Wait, view: EndpointView): boolean {
  return view.isSuperseded && getStalledMs(wait, view) >= ABANDON_MS;
}

/** A download arrives in bursts on a slow or lossy link, so a read's wait starts again with each of them. */
function getStalledMs({ since, isWrite }: Wait, { now, transferAt }: EndpointView): number {
  return now - (isWrite ? since : Math.max(since, transferAt));
}

/**
 * A slow response alone causes no early hedge, because hedges would multiply the load of a slow cluster. But a proxy may give
 * the probes to other members than the request, and a member can pass its probes and still lose one request.
 */
function isHedgeDue(wait: Wait, view: EndpointView): boolean {
  const { since, hedges, isWrite } = wait;
  const { now } = view;
  if (wait.isLong || !view.mayReachAnother || view.hasBacklog) return false;
  const slowMs = Math.max(SLOW_RESPONSE_MS, 4 * view.handshakeMs);
  const patienceMs = isWrite && wait.halfTimeoutMs === Infinity ? ABANDON_MS : wait.halfTimeoutMs;
  const delayMs = Math.min(
    wait.isHarmless ? patienceMs * 2 ** hedges : Infinity,
    view.balancesRequests ? slowMs * 2 ** Math.max(0, hedges - BALANCED_HEDGES) : Infinity,
  );
  if (delayMs === Infinity || getStalledMs(wait, view) < delayMs) return false;
  // An endpoint that responds to earlier requests only is overloaded, and a hedge would add to its load.
  const { sentAt, receivedAt } = isWrite ? view.writes : view.calls;
  return now - receivedAt >= delayMs || sentAt - since >= delayMs / 2;
}

/** An upload that fills the link also fails the probes of its endpoint, so a large write needs more evidence. */
function isUploadStalled(wait: Wait, view: EndpointView): boolean {
  const { now, confirmation, readAt } = view;
  if (confirmation === "down" || !mayBeUploading(wait, view)) return true;
  const isSilent = now - Math.max(wait.since, readAt) >= wait.halfTimeoutMs;
  return confirmation === "idle link" && isSilent && wait.hedges === 0;
}

function mayBeUploading({ since, requestBytes }: Wait, { now }: EndpointView): boolean {
  return now - since <= requestBytes / UPLOAD_BYTES_PER_MS_MIN;
}
