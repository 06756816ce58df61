import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { FairLimiter } from "../lib/fair-limiter.ts";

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

/** Maximum queued password operations. Beyond that, those of the client with the most are rejected. */
const QUEUE_LENGTH_MAX = 256;
const NEW_PASSWORDS = { user: Symbol("new passwords"), connection: undefined };
const PORT = /:\d+$/;

/** The call that carries a login. */
export interface LoginCall {
  /** All calls on a connection share this object. The address is `host:port`. */
  readonly client: { readonly address: string };
  readonly isCanceled: boolean;
}

/**
 * Processes one password at a time, so that logins cannot occupy all CPUs or the threads that write the log. Each user
 * at each host gets an equal share, which its connections divide, so a flood of logins delays mostly itself.
 */
export class Passwords {
  readonly #hasher: PasswordHasher;
  readonly #limiter = new FairLimiter(1, QUEUE_LENGTH_MAX);

  constructor(hasher: PasswordHasher) {
    this.#hasher = hasher;
  }

  /** Rejects a password that bcrypt would truncate. */
  async hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
      throw new EtcdError(GRPC_UNKNOWN, TOO_LONG);
    }
    return this.#limiter.run(NEW_PASSWORDS, () => this.#hasher.hash(password));
  }

  /**
   * Pass an empty `user` for any unknown user. An overlong password is truncated just past bcrypt's limit instead of
   * being rejected, because old etcd versions accepted such passwords.
   */
  async matches(user: string, password: string, hash: string, call?: LoginCall): Promise<boolean> {
    const truncated = password.slice(0, PASSWORD_BYTES_MAX + 1);
    const host = call?.client.address.replace(PORT, "") ?? "";
    return this.#limiter.run({ user: `${host} ${user}`, connection: call?.client }, () => {
      // Otherwise clients that time out and retry would keep the queue full of abandoned logins.
      if (call?.isCanceled === true) throw EtcdError.from(EtcdErrors.contextCanceled);
      return this.#hasher.matches(truncated, hash);
    });
  }
}
