import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { createDeferred, type Deferred } from "../lib/deferred.ts";

/** Runs bcrypt off the event loop, because each operation takes nearly 100 ms of CPU. */
export interface PasswordHasher {
  hash(password: string): Promise<string>;
  matches(password: string, hash: string): Promise<boolean>;
}

/**
 * bcrypt ignores bytes beyond this limit. Its Node.js package also takes the length modulo 256, which gives
 * wrong results from 255 bytes up.
 */
const PASSWORD_BYTES_MAX = 72;
const TOO_LONG = `bcrypt: password length exceeds ${PASSWORD_BYTES_MAX} bytes`;
const GRPC_UNKNOWN = 2;

/** Maximum queued password operations per user. Further requests are rejected. */
const QUEUE_LENGTH_MAX = 128;
const NEW_PASSWORD_QUEUE = Symbol("new passwords");

/**
 * Processes one password at a time, so that password guessing cannot occupy all CPUs. Users are served
 * round-robin, so that guesses against one user do not starve the others.
 */
export class Passwords {
  readonly #hasher: PasswordHasher;
  /** Pending operations by user, in round-robin order. Empty queues are removed. */
  readonly #queues = new Map<string | symbol, Deferred<void>[]>();
  #isBusy = false;

  constructor(hasher: PasswordHasher) {
    this.#hasher = hasher;
  }

  /** Rejects a password that bcrypt would truncate. */
  async hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
      throw new EtcdError(GRPC_UNKNOWN, TOO_LONG);
    }
    return this.#enqueue(NEW_PASSWORD_QUEUE, () => this.#hasher.hash(password));
  }

  /**
   * Pass an empty `user` for any unknown user. An overlong password is truncated just past bcrypt's limit instead of
   * being rejected, because old etcd versions accepted such passwords.
   */
  async matches(user: string, password: string, hash: string): Promise<boolean> {
    const truncated = password.slice(0, PASSWORD_BYTES_MAX + 1);
    return this.#enqueue(user, () => this.#hasher.matches(truncated, hash));
  }

  async #enqueue<T>(user: string | symbol, work: () => Promise<T>): Promise<T> {
    const queue = this.#queues.get(user) ?? [];
    if (queue.length >= QUEUE_LENGTH_MAX) throw EtcdError.from(EtcdErrors.tooManyRequests);
    const slot = createDeferred<void>();
    queue.push(slot);
    this.#queues.set(user, queue);
    if (!this.#isBusy) this.#runNext();
    await slot.promise;
    try {
      return await work();
    } finally {
      this.#runNext();
    }
  }

  #runNext(): void {
    const [next] = this.#queues;
    this.#isBusy = next !== undefined;
    if (next === undefined) return;
    const [user, queue] = next;
    const slot = queue.shift();
    this.#queues.delete(user);
    if (queue.length > 0) this.#queues.set(user, queue);
    slot?.resolve();
  }
}
