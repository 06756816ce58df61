/** Takes a snapshot from a context's own endpoints, and from the members that it has learned only if those fail. */
import type { Session } from "../../session/session.ts";
import {
  type DownloadedSnapshot,
  type DownloadOptions,
  downloadSnapshot,
} from "../shared/snapshot/download-snapshot.ts";
import { isSourceFailure } from "../shared/snapshot/source-error.ts";

export async function downloadPreferringOwn(
  session: Session,
  options: Omit<DownloadOptions, "signal">,
): Promise<DownloadedSnapshot> {
  const { own } = session;
  if (own === undefined) return downloadSnapshot(session, options);
  const unreachable = new AbortController();
  const { signal } = unreachable;
  // The probe runs beside the download's first requests, which would wait for a stopped member.
  const probed = own.responds().then((responds) => (responds ? undefined : unreachable.abort()));
  let canRestart = true;
  const open: DownloadOptions["open"] = async (...source) => {
    await probed;
    signal.throwIfAborted();
    ({ canRestart } = options);
    return options.open(...source);
  };
  const { endpoints } = own;
  try {
    return await downloadSnapshot({ ...session, endpoints }, { ...options, open, signal });
  } catch (error) {
    await probed;
    const acceptsOthers = options.requiresQuorum && canRestart && isSourceFailure(error);
    if (!signal.aborted && !acceptsOthers) throw error;
    return downloadSnapshot(session, options);
  }
}
