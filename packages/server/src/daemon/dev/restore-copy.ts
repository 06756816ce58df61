/** The steps of a rehearsal: the restore and the CA checks of `kvorum init --restore`, the start, and the comparison. */
import { readFile } from "node:fs/promises";
import { type StorageEngine, Traffic } from "@kvorum/proto";
import type { FreeSpaceGuard } from "@kvorum/proto/disk";
import { readDecryptor } from "../../base/age/age-identities.ts";
import { formatTime } from "../../store/archive/branches.ts";
import type { Env } from "../../base/env/env.ts";
import { createNodeEnv } from "../../base/env/node-env.ts";
import { readCaBackup } from "../init/init-ca.ts";
import type { RestoreRequest } from "../init/init-options.ts";
import { restoreData, type RestoredData } from "../init/restore-data.ts";
import { toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { guardFreeSpace } from "../offline/guard-free-space.ts";
import { type ClusterPkiOptions, restoreClusterPki } from "../../features/pki/bootstrap.ts";
import type { CaBackup } from "../../features/pki/ca-backup.ts";
import { restoreCa } from "../../features/pki/restored-ca.ts";
import {
  type Contents,
  findDifference,
  readServedContents,
  readSnapshotContents,
} from "./contents.ts";
import type { RehearsalAccess, RehearsalMember } from "./rehearsal-member.ts";
import type { RehearsalReport } from "./rehearsal-report.ts";

export interface RehearsalOptions {
  readonly request: RestoreRequest;
  /** 0 selects a free port. */
  readonly port: number;
  readonly engine: StorageEngine | undefined;
  readonly verifies: boolean;
}

export interface RehearsalParts {
  readonly member: RehearsalMember;
  readonly space: FreeSpaceGuard;
  readonly onStopped: (failure: Error | undefined) => void;
}

const toSeconds = (ms: number): number => Math.round(ms) / 1000;

/** Resolves once the member serves the copy. Rejects with an error whose message is for the operator. */
export async function restoreCopy(
  options: RehearsalOptions,
  { member, space, onStopped }: RehearsalParts,
): Promise<RehearsalReport> {
  const { request, verifies } = options;
  const env = createNodeEnv({ logLevel: "error", writeLog: () => undefined });
  const beganMs = env.clock.monotonicMs();
  const deps = guardFreeSpace(env, options.engine);
  const decryptor = await readDecryptor(request.identity);
  const saved = await readCaBackup({ ca: undefined, restore: request }, decryptor, env);
  const source: { contents?: Contents; readMs: number } = { readMs: 0 };
  const alarms = new Set<string>();
  const inspect = async (getPath: () => Promise<string>): Promise<void> => {
    const startMs = env.clock.monotonicMs();
    source.contents = await readSnapshotContents(
      env.fs,
      await getPath(),
      (text) => void alarms.add(text),
    );
    source.readMs = env.clock.monotonicMs() - startMs;
  };
  const rehearsal = { space, inspect: verifies ? inspect : undefined };
  const data = await restoreData(
    { deps, request, decryptor, rehearsal, tls: { kind: "temporary" } },
    member.target,
  );
  const { point, backup } = data;
  if (verifies && backup.defect !== undefined) throw new ValueError(backup.defect);
  const caWarnings =
    saved && (await checkCa(saved, data, { ...options, subject: member.subject, env }));
  const access = await member.start(options.port, onStopped);
  const restoreSeconds = toSeconds(env.clock.monotonicMs() - beganMs - source.readMs);
  const outcome =
    source.contents === undefined ? access : await compare(source.contents, access, data);
  const { timeMs } = backup;
  return {
    source: point.source,
    clusterId: backup.clusterId,
    timeline: point.timeline,
    revision: point.revision,
    keys: point.keys,
    ...(timeMs !== undefined && {
      time: formatTime(timeMs),
      ageSeconds: Math.trunc((env.clock.wallMs() - timeMs) / 1000),
    }),
    caBackup: saved && { path: saved.path, matches: matchesData(saved, data) },
    ...outcome,
    restoreSeconds,
    totalSeconds: toSeconds(env.clock.monotonicMs() - beganMs),
    warnings: [...data.warnings, ...alarms, ...(caWarnings ?? [])],
  };
}

interface SavedCa {
  readonly path: string;
  readonly backup: CaBackup;
}

/** Resolves to init's warnings. The certificates that the saved CA signs stay in memory, and are never used. */
async function checkCa(
  { path, backup }: SavedCa,
  { records }: RestoredData,
  {
    request,
    verifies,
    subject,
    env,
  }: RehearsalOptions & { readonly subject: ClusterPkiOptions; readonly env: Env },
): Promise<readonly string[]> {
  const ca = restoreCa(backup, records, { ...request, path });
  await restoreClusterPki(subject, ca, env).catch((error: unknown) => {
    throw new ValueError(`${path} cannot be used: ${toError(error).message}`);
  });
  if (verifies && records.length === 0 && !request.allowsOtherCa) {
    throw new ValueError(
      `cannot verify that ${path} belongs to the data, which has no record of its CA: ` +
        "use a backup of the cluster that saved that file, or pass --allow-other-ca to check only the file",
    );
  }
  return ca.warnings;
}

function matchesData({ path, backup }: SavedCa, { records }: RestoredData): boolean {
  try {
    restoreCa(backup, records, { path, allowsOtherCa: false });
    return records.length > 0;
  } catch {
    return false;
  }
}

async function compare(
  expected: Contents,
  access: RehearsalAccess,
  { point, backup }: RestoredData,
) {
  const { createClient } = await import("@kvorum/client");
  using client = createClient({
    endpoints: [access.endpoint],
    tls: {
      ca: await readFile(access.cacert),
      cert: await readFile(access.cert),
      key: await readFile(access.key),
    },
    failFast: true,
  });
  // The restored rate limits would delay or reject the reads.
  for (const { limit } of (await client.call(Traffic.limitList, {})).limits) {
    await client.call(Traffic.limitUnset, { target: limit?.target });
  }
  const difference = findDifference(expected, await readServedContents(client));
  if (difference !== undefined) {
    throw new Error(
      `the restored member differs from ${point.source}, because ${difference}: use another backup`,
    );
  }
  const { leases, users, roles } = expected;
  const { comparedHashes } = backup;
  return {
    verified: true,
    leases: leases.count,
    users: users.count,
    roles: roles.count,
    comparedHashes,
  } as const;
}
