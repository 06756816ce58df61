import type { Caller } from "../../auth/caller.ts";
import type { Share } from "../../lib/fair-queue.ts";

/** A client without a user is identified by its certificate, or else by its address. */
export function getShare({ user, client }: Caller): Share {
  return { user: user || client?.name || client?.address, connection: client?.connection };
}
