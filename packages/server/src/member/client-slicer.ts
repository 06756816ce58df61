import { EtcdError } from "@kvorum/proto";
import { identifyClient } from "../base/lib/client-share.ts";
import { orRejection } from "../base/lib/status-errors.ts";
import type { Slicer } from "../base/lib/steps.ts";
import type { ClientConnection, Credentials } from "./interfaces.ts";
import type { Member } from "./member.ts";

/** Slices the work that a protocol does for a client outside the member, such as parsing and encoding JSON. */
export function clientSlicer(
  { auth, core }: Member,
  connection: ClientConnection,
  credentials: Credentials | undefined,
): Slicer {
  const caller = credentials && orRejection(() => auth.resolveCaller(credentials));
  // The request is rejected later, and until then its address pays for it.
  const user = caller instanceof EtcdError ? "" : (caller?.user ?? "");
  return core.state.scheduler.slicerFor({ user, client: identifyClient(connection) });
}
