import type { MemberDetails } from "@kvorum/proto";
import { findCatchUp } from "./checks/catch-up.ts";

/** A member that has caught up since the leader's report serves a read within this time. */
const PATIENCE_MS = 1_000;

/**
 * Returns a signal that aborts shortly after one of `views` reports a transfer to the member. The leader reports only
 * members that lag by several election timeouts, so a linearizable read there would mostly wait for its deadline.
 */
export function abortIfCatchingUp(
  id: bigint,
  views: readonly Promise<{ readonly about: MemberDetails | undefined }>[],
): AbortSignal {
  const controller = new AbortController();
  const abort = (): void =>
    controller.abort(`no response within ${PATIENCE_MS / 1000} s, as it is catching up`);
  for (const view of views) {
    view.then(
      ({ about }) => {
        // Without progress, the full wait gives a broken link the time to show.
        if ((findCatchUp(id, [about])?.bytesPerSecond ?? 0) > 0) {
          setTimeout(abort, PATIENCE_MS).unref();
        }
      },
      () => undefined,
    );
  }
  return controller.signal;
}
