import { EtcdError, type EtcdStatus } from "@kvorum/proto";

/** Rejects a request that has had no effect, and that another member can serve. `api/redirect.ts` tells its client so. */
export class RedirectError extends EtcdError {
  /** The message for a client that moves by itself. Any other client gets this error's own status. */
  readonly reason: string;

  constructor({ code, message }: EtcdStatus, reason: string) {
    super(code, message);
    this.reason = reason;
  }
}
