import { timingSafeEqual } from "node:crypto";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { getHost } from "../../base/lib/client-share.ts";
import { FairLimiter } from "../../base/lib/fair-limiter.ts";
import { invalidArgument } from "../../base/lib/status-errors.ts";
import { parseBcryptHash } from "./password-hash.ts";

/** Runs bcrypt off the event loop, because each operation takes nearly 100 ms of CPU. */
export interface PasswordHasher {
  /** The number of operations that may run at once. Defaults to 1. */
  readonly concurrency?: number;
  hash(password: string): Promise<string>;
  matches(password: string, hash: string): Promise<boolean>;
}

/**
 * bcrypt ignores bytes beyond this limit. Its Node.js package also takes the length modulo 256, which gives
 * wrong results from 255 bytes up.
 */
const PASSWORD_BYTES_MAX = 72;
const TOO_LONG = `bcrypt: password length exceeds ${PASSWORD_BYTES_MAX} bytes`;
/** A check at this cost takes seconds, and one at the highest takes days. Other logins wait for it. */
const SUPPLIED_COST_MAX = 16;

/** The memory of waiting logins. Beyond it, those of the client with the most are rejected. */
const QUEUED_BYTES_MAX = 64 * 1024 * 1024;
/** A waiting login retains this much memory besides its request. The queue is weighed in this unit. */
const LOGIN_BYTES = 8 * 1024;
/** The time that a login may need after its check, to commit its token and to reach a distant client. */
const RESPONSE_MS = 1_000;
/** Every login leaves a token in memory, so the rate of checks must still limit the rate of logins. */
const LOGINS_PER_CHECK_MAX = 32;
const MATCHED = Symbol("matched by the check of another login");
const NEW_PASSWORDS = { user: Symbol("new passwords"), connection: undefined };

/** The call that carries a login. */
export interface LoginCall {
  /** All calls on a connection share this object. The address is `host:port`. */
  readonly client: { readonly address: string };
  readonly requestBytes: number;
  /** Monotonic milliseconds; Infinity if the client set no deadline. */
  readonly deadlineMs: number;
  /** Calls the listener when the client gives up, or immediately if it already has. */
  onCancel(listener: () => void): void;
}

interface Login {
  readonly password: Buffer;
  readonly call: LoginCall | undefined;
  readonly arrivedMs: number;
  /** Takes the login out of the queue. */
  readonly controller: AbortController;
}

/** bcrypt repeats a password and its terminating NUL up to its limit, so any number of NULs hashes like no password. */
export function isEmptyPassword(password: string): boolean {
  return password.slice(0, PASSWORD_BYTES_MAX).replaceAll("\0", "") === "";
}

/** Rejects a client's own hash if checking a password against it would block the logins of other users. */
export function checkSuppliedHash(hash: string): void {
  const cost = parseBcryptHash(hash)?.cost ?? 0;
  if (cost <= SUPPLIED_COST_MAX) return;
  throw invalidArgument(
    `hashedPassword has bcrypt cost ${cost}; hash the password with a cost of at most ${SUPPLIED_COST_MAX}`,
  );
}

/**
 * Limits concurrent hashing, so that logins cannot occupy all CPUs or the threads that write the log. Each user
 * at each host gets an equal share, which its connections divide, so a flood of logins delays mostly itself.
 */
export class Passwords {
  readonly #hasher: PasswordHasher;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #limiter: FairLimiter;
  /** The waiting logins by user and hash, in order of arrival. */
  readonly #waiting = new Map<string, Set<Login>>();
  #lastCheckMs = 0;

  constructor(hasher: PasswordHasher, clock: Pick<Clock, "monotonicMs">) {
    this.#hasher = hasher;
    this.#clock = clock;
    this.#limiter = new FairLimiter(hasher.concurrency ?? 1, QUEUED_BYTES_MAX / LOGIN_BYTES);
  }

  /** Rejects a password that bcrypt would truncate. */
  async hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
      throw new EtcdError(GrpcCode.Unknown, TOO_LONG);
    }
    return this.#limiter.run(NEW_PASSWORDS, () => this.#hasher.hash(password));
  }

  /**
   * Pass an empty `user` for any unknown user. An overlong password is truncated just past bcrypt's limit instead of
   * being rejected, because old etcd versions accepted such passwords.
   */
  async matches(user: string, password: string, hash: string, call?: LoginCall): Promise<boolean> {
    const truncated = password.slice(0, PASSWORD_BYTES_MAX + 1);
    const controller = new AbortController();
    const arrivedMs = this.#clock.monotonicMs();
    const login = { password: Buffer.from(truncated), call, arrivedMs, controller };
    const account = `${hash} ${user}`;
    this.#waiting.getOrInsert(account, new Set()).add(login);
    call?.onCancel(() => controller.abort(EtcdError.from(EtcdErrors.contextCanceled)));
    const check = async (): Promise<boolean> => {
      this.#removeWaiting(account, login);
      if (this.#isTooLate(login)) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
      const startMs = this.#clock.monotonicMs();
      const matches = await this.#hasher.matches(truncated, hash);
      this.#lastCheckMs = this.#clock.monotonicMs() - startMs;
      if (matches) this.#admitEqual(account, login);
      return matches;
    };
    const host = getHost(call?.client.address ?? "");
    const share = { user: `${host} ${user}`, connection: call?.client };
    // A request is held both as bytes and decoded.
    const weight = 1 + Math.floor((2 * (call?.requestBytes ?? password.length)) / LOGIN_BYTES);
    try {
      return await this.#limiter.run(share, check, { weight, signal: controller.signal });
    } catch (error) {
      if (error === MATCHED) return true;
      throw error;
    } finally {
      this.#removeWaiting(account, login);
    }
  }

  /**
   * When clients time out and retry, the oldest login is always about to expire. Checking it would admit nobody, so it
   * yields to those behind it, for at most the last fifth of its time.
   */
  #isTooLate({ call, arrivedMs }: Login): boolean {
    if (call === undefined || this.#limiter.queued === 0) return false;
    const nowMs = this.#clock.monotonicMs();
    const neededMs = Math.min(this.#lastCheckMs + RESPONSE_MS, (nowMs - arrivedMs) / 4);
    return call.deadlineMs - nowMs < neededMs;
  }

  /**
   * The clients of a fleet share an account, so a successful check also admits the account's oldest waiting logins from
   * other connections. It stops at the first other password: comparing further would test many guesses for one hash.
   */
  #admitEqual(account: string, { password, call }: Login): void {
    const clients = new Set([call?.client]);
    for (const other of this.#waiting.get(account) ?? []) {
      const isEqual =
        other.password.length === password.length && timingSafeEqual(other.password, password);
      if (!isEqual || clients.has(other.call?.client)) return;
      other.controller.abort(MATCHED);
      clients.add(other.call?.client);
      if (clients.size === LOGINS_PER_CHECK_MAX) return;
    }
  }

  #removeWaiting(account: string, login: Login): void {
    const logins = this.#waiting.get(account);
    if (logins?.delete(login) === true && logins.size === 0) this.#waiting.delete(account);
  }
}
