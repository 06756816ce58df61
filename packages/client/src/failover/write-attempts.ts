/** Tracks the attempts of one write that may take effect, and chooses their IDs. See `docs/reference/write-ids.md`. */
import { randomFillSync } from "node:crypto";
import { type EtcdError, EtcdErrors, WRITE_ID_EXPIRED } from "@kvorum/proto";
import type { LogPosition } from "../transport/log-position.ts";

export interface WriteAttempt {
  /** Undefined if the attempt's connection has given no proof. */
  readonly id: string | undefined;
  readonly epoch: string | undefined;
  readonly isResend: boolean;
}

type Position = Pick<LogPosition, "value" | "epoch">;

const NONCE_BYTES = 12;
/** A write whose IDs have expired this often is sent without one. */
const EXPIRIES_MAX = 3;

const nonce = Buffer.alloc(NONCE_BYTES);
let counter = 0;

/** The last byte counts, because a member parses an ID faster if only its end differs from the previous one. */
function createNonce(): string {
  if (counter === 0) randomFillSync(nonce);
  nonce[NONCE_BYTES - 1] = counter;
  counter = (counter + 1) % 256;
  return nonce.toString("base64url");
}

export class WriteAttempts {
  /** The attempts that are in flight, have succeeded, or have failed without a definite result. */
  #open: WriteAttempt[] = [];
  #settled: WriteAttempt | undefined;
  /** A proxy may have repeated a refused attempt, so its ID stays in use. */
  #refused: WriteAttempt | undefined;
  #expiredId: string | undefined;
  #expiries = 0;
  #onOutcomeUnknown: (() => void) | undefined;

  constructor(onOutcomeUnknown?: () => void) {
    this.#onOutcomeUnknown = onOutcomeUnknown;
  }

  /** True if no attempt can have an effect, so that the next may have any ID or none. */
  get isUnsent(): boolean {
    return this.#open.length === 0;
  }

  /** True if all attempts that can have an effect have the same ID. */
  get isDeduplicated(): boolean {
    return this.#open.every(({ id }) => id !== undefined && id === this.#open[0]?.id);
  }

  /** The epoch that the connection of a resend must have. Undefined if no resend is possible. */
  get epoch(): string | undefined {
    const [first] = this.#open;
    return this.isDeduplicated && first?.id !== this.#expiredId ? first?.epoch : undefined;
  }

  get isOutcomeUnknown(): boolean {
    return this.#open.some((attempt) => !sharesResult(attempt, this.#settled));
  }

  /** Reports whether an attempt over a connection with this position cannot apply the write a second time. */
  isSafe(position: Position | undefined): boolean {
    return this.isUnsent || (this.epoch !== undefined && this.epoch === position?.epoch);
  }

  /** Only a repeatable write may start an attempt that is not safe. */
  start(position: Position | undefined): WriteAttempt {
    const isSafe = this.isSafe(position);
    if (!isSafe) this.reportUnknown();
    const first =
      this.#open[0] ?? (this.#refused?.epoch === position?.epoch ? this.#refused : undefined);
    const attempt = first && isSafe ? { ...first, isResend: true } : this.#create(position);
    this.#open.push(attempt);
    return attempt;
  }

  /** Records that this attempt had no effect. */
  reject(attempt: WriteAttempt): void {
    this.#open = this.#open.filter((other) => other !== attempt);
    if (attempt.id !== undefined) this.#refused = attempt;
  }

  /** Records that the cluster takes no further attempt with this ID. */
  expire(attempt: WriteAttempt): void {
    this.reject(attempt);
    this.#refused = undefined;
    if (this.#expiredId !== attempt.id) this.#expiries++;
    this.#expiredId = attempt.id;
  }

  /** Records that no attempt with this ID has an effect. The caller must ignore their responses. */
  discard(attempt: WriteAttempt): void {
    this.#open = this.#open.filter((other) => !sharesResult(other, attempt));
    this.#refused = undefined;
  }

  /** Records the final result. The attempts stay open, so that a hedge that is about to start keeps the ID. */
  settle(attempt: WriteAttempt): void {
    this.#settled = attempt;
  }

  /** Tells the application, once, that the write may be applied late or twice. */
  reportUnknown(): void {
    const report = this.#onOutcomeUnknown;
    this.#onOutcomeUnknown = undefined;
    report?.();
  }

  #create(position: Position | undefined): WriteAttempt {
    const { value, epoch } = (this.#expiries < EXPIRIES_MAX ? position : undefined) ?? {};
    return { id: value && `${value}.${createNonce()}`, epoch, isResend: false };
  }
}

/** Reports whether the attempt's position is unusable. A member that does not receive or support IDs reports a mismatch. */
export function isIdRefused({ isResend }: WriteAttempt, error: EtcdError): boolean {
  return (
    error.message === WRITE_ID_EXPIRED.message ||
    (!isResend && error.is(EtcdErrors.clusterIdMismatch))
  );
}

function sharesResult(attempt: WriteAttempt, other: WriteAttempt | undefined): boolean {
  return attempt === other || (attempt.id !== undefined && attempt.id === other?.id);
}
