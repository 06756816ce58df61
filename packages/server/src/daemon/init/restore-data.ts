/**
 * Builds the `member` directory for `kvorum init --restore` and its rehearsal. It contacts no member and only reads the
 * backup. After a failure, the caller removes what it has written.
 */
import { join } from "node:path";
import { FreeSpaceGuard } from "@kvorum/proto/disk";
import { parseTimeSpec } from "@kvorum/proto/time";
import type { RestoreTarget as ArchiveTarget } from "../../store/archive/restore-plan.ts";
import { pathWithin } from "../../base/env/path-within.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import { getPipedInput } from "../../base/env/process-stdin.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { readTrustRecords, type TrustRecord } from "../../features/pki/trust-record.ts";
import type { RevisionRequest } from "../../member/snapshot-restore/plan.ts";
import {
  type MemberOptions,
  type MemberRequest,
  soleMember,
} from "../../member/snapshot-restore/restore.ts";
import { type DataLocation, withDirectory } from "../../store/state/opened-directory.ts";
import { findBackup } from "../offline/find-backup.ts";
import { restoreBackup, type RestoredBackup, type RestoreJob } from "../offline/restore-backup.ts";
import type { RestoreRequest } from "./init-options.ts";

/** This subdirectory of the data directory holds the temporary files. */
export const RESTORE_WORK_DIR = "init.tmp";

export interface RestoreTarget extends DataLocation {
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** A random token keeps the new IDs from matching those of any earlier cluster. */
  readonly token: string;
}

export interface RestoredData extends RestoredBackup {
  readonly point: RestoredBackup["point"] & { readonly keys: number };
  readonly records: readonly TrustRecord[];
  readonly warnings: readonly string[];
}

interface RestoreInput
  extends Pick<RestoreJob, "deps" | "decryptor" | "rehearsal">,
    Pick<MemberRequest, "tls" | "advice"> {
  readonly request: RestoreRequest;
}

export async function restoreData(
  input: RestoreInput,
  target: RestoreTarget,
): Promise<RestoredData> {
  const { deps, request, rehearsal, tls, advice } = input;
  const { fs } = deps.env;
  const workDirectory = join(target.dataDir, RESTORE_WORK_DIR);
  await createPrivateDirectory(fs, workDirectory);
  const warnings = new Set<string>();
  const warn = (text: string): void => void warnings.add(text);
  const staged = stageMember(target, join(workDirectory, "data"));
  const member = { ...staged, tls, advice, warn, revision: requestRevision(input) };
  const backup = await findBackup(request.location, {
    environment: request.environment,
    getStdin: getPipedInput,
    archiveFlags: (["to", "timeline"] as const).filter((name) => request[name] !== undefined),
    warn,
  });
  const loaded = await restoreBackup(backup, {
    ...input,
    ...request,
    target: parseTarget(request),
    member,
    workDirectory,
    space: rehearsal?.space ?? new FreeSpaceGuard(target.dataDir, { isTemporary: true }),
    warn,
  });
  await fs.rename(join(member.dataDir, "member"), join(target.dataDir, "member"));
  await fs.remove(workDirectory);
  await fs.syncDirectory(target.dataDir);
  const { records, keys } = await withDirectory(deps, target, ({ state }) => {
    if (!state.auth.isEnabled && rehearsal === undefined) {
      warn(
        "auth was disabled in the restored data, and is now enabled: give each client a user and a role",
      );
    }
    return Promise.resolve({
      records: readTrustRecords(state.settings.rawValues),
      keys: state.store.keysTotal,
    });
  });
  const { source: name, revision, ...rest } = loaded.point;
  const point = { source: name, revision, keys, ...rest };
  return { ...loaded, point, records, warnings: [...warnings] };
}

/** A restore needs an empty directory, and the data directory already holds the journal. */
function stageMember(target: RestoreTarget, staging: string): MemberOptions {
  const { name, dataDir, walDir, peerUrls, token } = target;
  const inMember = pathWithin(join(dataDir, "member"), walDir);
  return {
    ...soleMember(name, peerUrls, token),
    dataDir: staging,
    walDir: inMember === undefined ? walDir : join(staging, "member", ...inMember),
    log: () => undefined,
  };
}

function requestRevision({ request: { bump }, rehearsal }: RestoreInput): RevisionRequest {
  if (rehearsal !== undefined || bump === 0) return { kind: "bump", amount: 0n };
  return bump === undefined ? { kind: "clock" } : { kind: "margin", amount: bump };
}

function parseTarget({ timeline, to }: RestoreRequest): ArchiveTarget {
  if (to === undefined) return { timeline };
  const { value, error } = parseTimeSpec(to);
  if (value === undefined) throw new ValueError(`--to: ${error}`);
  return { timeline, revision: value.revision, timeMs: value.time };
}
