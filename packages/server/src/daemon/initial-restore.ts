/** Checks and restores the backup that `--initial-restore-from` names. */
import { resolve } from "node:path";
import type { RecordedBackupSettings } from "@kvorum/proto";
import { FreeSpaceGuard } from "@kvorum/proto/disk";
import {
  adviseResume,
  formatResumeCaveat,
  formatResumeCommand,
  RESUME_CONDITION,
} from "@kvorum/proto/text";
import { readIdentityFiles } from "../base/age/age-identities.ts";
import type { Env } from "../base/env/env.ts";
import { getPipedInput } from "../base/env/process-stdin.ts";
import { processVariables } from "../base/env/process-usage.ts";
import { isSecureUrl } from "../base/lib/member-url.ts";
import type { Config } from "../config/config.ts";
import type { FlagValues } from "../config/flags/flags.ts";
import { type MemberRequest, soleMember } from "../member/snapshot-restore/restore.ts";
import { toDecryptor } from "./offline/age.ts";
import { createGuardedDeps, openArchiveReader } from "./offline/create-deps.ts";
import { findBackup } from "./offline/find-backup.ts";
import { snapshotStatus } from "./offline/index.ts";
import { checkSnapshot } from "./offline/plain-snapshot.ts";
import { restoreBackup } from "./offline/restore-backup.ts";

const flag = "initial-restore-identity-file";

/** The source is checked before it is restored, but a pipe can be read only once. */
const IDENTITIES = new WeakMap<FlagValues, string | undefined>();

async function open({ flags, initialRestore }: Config, warn: (message: string) => void) {
  if (!IDENTITIES.has(flags)) IDENTITIES.set(flags, await readIdentityFiles(flags[flag], { flag }));
  const { location, archiveFlags, target } = initialRestore!;
  const environment = processVariables();
  const options = { environment, getStdin: getPipedInput, archiveFlags, warn };
  const backup = await findBackup(location, options);
  return { backup, target, environment, identities: IDENTITIES.get(flags) };
}

/** Writes nothing. A pipe or an object is left unread, and a file that needs a copy is only decoded to its end. */
export async function checkInitial(config: Config): Promise<void> {
  const { backup, target, ...options } = await open(config, () => undefined);
  if (backup.kind === "archive") {
    const archive = await openArchiveReader(backup.url, options);
    await archive.plan(target).finally(() => archive.close());
  } else if (backup.stream === undefined) {
    const getDecryptor = () => toDecryptor(options.identities);
    const isPlain = await checkSnapshot(backup, { flag, getDecryptor });
    if (isPlain) await snapshotStatus(backup.location);
  }
}

/** The revision is raised and marked compacted, because clients may have seen later ones. */
export async function restoreInitial(
  config: Config,
  env: Env,
  token: string,
  workDirectory: string,
): Promise<void> {
  const { flags, name, dataDir, peerUrls, storageEngine } = config;
  const { log } = env;
  const warn = (message: string): void => log.warn(message);
  const { backup, identities, ...source } = await open(config, warn);
  const { point } = await restoreBackup(backup, {
    ...source,
    deps: await createGuardedDeps("warn", storageEngine),
    decryptor: await toDecryptor(identities),
    flag,
    skipsHashCheck: false,
    member: {
      ...soleMember(name, peerUrls, token),
      ...describeFlags(config, warn),
      dataDir: resolve(dataDir),
      walDir: flags["wal-dir"] && resolve(flags["wal-dir"]),
      revision: { kind: backup.kind === "snapshot" ? "provisional" : "clock" },
      log: (message, fields) => log.info(message, fields),
      warn,
    },
    workDirectory,
    space: new FreeSpaceGuard(workDirectory, { isTemporary: true }),
    warn,
  });
  const { backupSettings, newRevision: _, ...fields } = point;
  log.info("restored the backup", fields);
  if (backupSettings !== undefined) warnOfBackupSettings(config, env, backupSettings);
}

function describeFlags(
  { flags, clientTls, peerTls }: Config,
  warn: (message: string) => void,
): Pick<MemberRequest, "tls" | "advice" | "allowsPlaintext"> {
  const clientUrls = [...flags["listen-client-urls"], ...flags["listen-client-http-urls"]];
  const listened = [...clientUrls, ...flags["listen-peer-urls"]];
  const initFlags = {
    restore: flags["initial-restore-from"],
    timeline: flags["initial-restore-timeline"] || undefined,
    to: flags["initial-restore-at"] || undefined,
    identity: flags["initial-restore-identity-file"].split("\n").filter((path) => path !== ""),
  };
  return {
    tls: {
      kind: "flags",
      isOpen:
        listened.some(({ scheme }) => scheme === "http") ||
        [clientTls, peerTls].some(({ trustedCaFile }) => trustedCaFile === ""),
      hasCertAuth: clientTls.clientCertAuth && clientUrls.some(isSecureUrl),
    },
    allowsPlaintext: flags["initial-restore-allow-plaintext"],
    advice: { initFlags, warn, plaintextFlag: "--initial-restore-allow-plaintext" },
  };
}

/** Backups do not resume by themselves, because a trial restore would then write to the production archive. */
function warnOfBackupSettings(
  { backup }: Config,
  { log }: Env,
  recorded: RecordedBackupSettings,
): void {
  // The operator has chosen any location and recipients in the flags for the restored cluster.
  const advice = adviseResume({
    ...recorded,
    ...(backup.url && { "backup-to": backup.url.text }),
    ...(backup.recipients.length > 0 && { "backup-recipients": backup.recipients.join() }),
  });
  const effect = backup.url === undefined ? "the cluster makes no backups" : "only the flags apply";
  log.warn(`backup settings from config set are not restored, so ${effect}`, {
    remedy: `run \`${formatResumeCommand(advice)}\` ${RESUME_CONDITION}${formatResumeCaveat(advice)}`,
  });
}
