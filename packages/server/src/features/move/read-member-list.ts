/** Reads the member list of a data directory, whether or not its member is running, and without a quorum. */
import { tryStat } from "../../base/env/file-io.ts";
import { sleep } from "../../base/env/sleep.ts";
import { stayAlive } from "../../base/env/stay-alive.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { formatId } from "../../store/membership/member.ts";
import type { DataLocation, RescueDeps } from "../../store/state/opened-directory.ts";
import { isLocked, readSurvivor } from "../rescue/offline/survivor.ts";
import { LIST_REQUEST_FILE, LIST_RESULT_FILE, type MemberList, MoveFiles } from "./moves-file.ts";

/** A running member looks for a request every second. */
const PICKUP_MS = 1_500;
const TIMEOUT_MS = 10_000;
const POLL_MS = 50;

/** Rejects with `ValueError`. */
export async function readMemberList(
  deps: RescueDeps,
  location: DataLocation,
): Promise<MemberList> {
  const { fs, clock } = deps.env;
  const { dataDir } = location;
  const files = new MoveFiles(fs, dataDir);
  if ((await tryStat(fs, files.path("STORE"))) === undefined) {
    throw new ValueError(`${dataDir} is not a member's data directory: correct --data-dir`);
  }
  const awaitResult = async (ms: number): Promise<MemberList | undefined> => {
    for (const endMs = clock.monotonicMs() + ms; clock.monotonicMs() < endMs;) {
      const result = await files.read(LIST_RESULT_FILE);
      if (result !== undefined) return result as MemberList;
      await stayAlive(sleep(clock, POLL_MS));
    }
    return undefined;
  };
  await fs.remove(files.path(LIST_RESULT_FILE));
  await files.write(LIST_REQUEST_FILE, {});
  try {
    return (await awaitResult(PICKUP_MS)) ?? (await readStopped(deps, location));
  } catch (error) {
    // The store is locked, so the member may be starting or busy.
    const isRunning = error instanceof ValueError && isLocked(error.cause);
    const result = isRunning ? await awaitResult(TIMEOUT_MS) : undefined;
    if (result === undefined) throw error;
    return result;
  } finally {
    for (const name of [LIST_REQUEST_FILE, LIST_RESULT_FILE]) await fs.remove(files.path(name));
  }
}

async function readStopped(deps: RescueDeps, location: DataLocation): Promise<MemberList> {
  const stopped = await readSurvivor(deps, location);
  if ("reason" in stopped) {
    throw new ValueError(`cannot read ${location.dataDir}: ${stopped.reason}`);
  }
  return {
    localId: formatId(stopped.self.id),
    members: stopped.members.map((member) => {
      const { id, peerURLs, clientURLs } = member;
      return { id: formatId(id), name: stopped.getName(member), peerURLs, clientURLs };
    }),
  };
}
