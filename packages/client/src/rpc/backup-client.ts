import {
  Backup,
  type BackupSnapshotResponse,
  type BackupStatusResponse,
  type RestoreRequest,
  type RestoreResponse,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import type { CallOptions } from "../transport/options.ts";
import { type CheckedInvoker, withChecks } from "./check-request.ts";

/** Continuous backup and live restore. Requires the root role; etcd returns Unimplemented. */
export class BackupClient {
  readonly #invoker: CheckedInvoker;

  constructor(invoker: Invoker) {
    this.#invoker = withChecks(invoker);
  }

  status(options?: CallOptions): Promise<BackupStatusResponse> {
    return this.#invoker.unary(Backup.status, {}, "repeatable", options);
  }

  /** Requests a full snapshot. It is archived once the status has a `snapshotIndex` of at least the returned `index`. */
  snapshot(options?: CallOptions): Promise<BackupSnapshotResponse> {
    return this.#invoker.unary(Backup.snapshot, {}, "repeatable", options);
  }

  /** Performs one step of a live restore. */
  restore(request: Partial<RestoreRequest>, options?: CallOptions): Promise<RestoreResponse> {
    return this.#invoker.unary(Backup.restore, request, "repeatable", options);
  }
}
