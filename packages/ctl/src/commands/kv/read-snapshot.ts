/** `get --snapshot`: reads keys from a snapshot file instead of a cluster. */
import { stat } from "node:fs/promises";
import { type RangeRequest, type RangeResponse, ResponseHeader } from "@kvorum/proto";
import type { IdentitySource } from "../../input/identities.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { withOffline } from "../../offline.ts";
import { hasDigest } from "../shared/snapshot-digest.ts";
import { type Select, selectInMemory } from "./select-keys.ts";

async function readFile(
  file: string,
  workDirectory: string,
  request: RangeRequest,
  select: Select,
): Promise<RangeResponse> {
  // A copy of etcd's database file has no digest.
  const skipHashCheck = !hasDigest((await stat(file)).size);
  await using state = await withOffline((offline) =>
    offline.loadSnapshot(file, { workDirectory, skipHashCheck }),
  );
  const header = ResponseHeader.create({ revision: state.point.revision });
  return { ...(await select(state.range(request.key, request.rangeEnd))), header };
}

export function readSnapshot(
  source: IdentitySource,
  path: string,
  request: RangeRequest,
  select: Select = selectInMemory(request),
): Promise<RangeResponse> {
  return withSnapshotFile({ ...source, path, spoolFallbacks: ["."] }, (file) =>
    withWorkDirectory(["."], (workDirectory) => readFile(file, workDirectory, request, select)),
  );
}
