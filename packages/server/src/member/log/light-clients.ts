/**
 * Detects a client that writes much less than another. Only such a client gains from a short log; one client alone, or
 * many equal ones, are better served by large batches.
 */
import { type Caller, isMember } from "../../store/auth/caller.ts";
import { getShare } from "../../base/lib/client-share.ts";

const PERIOD_MS = 250;
/** A client is light if another has this many times its weight in a period. */
const RATIO = 12;
const REMEMBER_MS = 3_000;
/** Lower weights differ by chance, and make no backlog. */
const HEAVY_WEIGHT_MIN = 64;

function isLight(weight: number, otherWeight: number): boolean {
  return weight > 0 && otherWeight > Math.max(HEAVY_WEIGHT_MIN, RATIO * weight);
}

function add(weights: Map<unknown, number>, key: unknown, weight: number): void {
  weights.set(key, (weights.get(key) ?? 0) + weight);
}

function isUneven(weights: Map<unknown, number>): boolean {
  let [lowest, sum, squares] = [Infinity, 0, 0];
  for (const weight of weights.values()) {
    lowest = Math.min(lowest, weight);
    sum += weight;
    squares += weight * weight;
  }
  // Unlike the maximum, the weight of the typical entry's client does not vary by chance among many equal clients.
  return isLight(lowest, squares / sum);
}

export class LightClients {
  /** This period's weights. The log names users but not connections, so those are known only for local proposals. */
  readonly #users = new Map<unknown, number>();
  readonly #connections = new Map<unknown, number>();
  #local = 0;
  #remote = 0;
  #periodEndMs = 0;
  #seenMs = -Infinity;
  isPresent = false;

  /** Call for each applied entry. */
  record(caller: Caller, weight: number, origin: "local" | "remote"): void {
    if (isMember(caller)) return;
    const { user, connection } = getShare(caller);
    add(this.#users, user, weight);
    if (origin === "local") {
      add(this.#connections, connection, weight);
      this.#local += weight;
    } else this.#remote += weight;
  }

  tick(nowMs: number): void {
    if (nowMs < this.#periodEndMs) return;
    const isRemoteLight = isLight(this.#remote, this.#local);
    if (isRemoteLight || isUneven(this.#users) || isUneven(this.#connections)) this.#seenMs = nowMs;
    this.isPresent = nowMs - this.#seenMs < REMEMBER_MS;
    this.#periodEndMs = nowMs + PERIOD_MS;
    this.#users.clear();
    this.#connections.clear();
    this.#local = this.#remote = 0;
  }
}
