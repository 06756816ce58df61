import type { PasswordHasher } from "../auth/passwords.ts";

/**
 * Hashes passwords on the libuv thread pool. The library is loaded on first use, so that it does not slow down startup.
 */
export class Bcrypt implements PasswordHasher {
  readonly #cost: number;

  /** `cost` is log2 of the number of rounds, from 4 to 31. */
  constructor(cost: number) {
    this.#cost = cost;
  }

  /** Uses the same bcrypt variant as etcd, so that etcd can restore a backup. */
  async hash(password: string): Promise<string> {
    const { default: bcrypt } = await import("bcrypt");
    return bcrypt.hash(password, await bcrypt.genSalt(this.#cost, "a"));
  }

  async matches(password: string, hash: string): Promise<boolean> {
    const { default: bcrypt } = await import("bcrypt");
    return bcrypt.compare(password, hash);
  }
}
