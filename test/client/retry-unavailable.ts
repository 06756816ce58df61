import { EtcdError, GrpcCode } from "@kvorum/proto";

/**
 * Retries `work` while it fails with Unavailable, as when a member dies before responding. `work` must be idempotent.
 */
export async function retryUnavailable<Result>(work: () => Promise<Result>): Promise<Result> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof EtcdError) || error.code !== GrpcCode.Unavailable) throw error;
    }
  }
}
