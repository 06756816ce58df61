/** Connects `--auto-join` to the configuration, the peer port and the backup archive. */
import { resolve } from "node:path";
import { chooseRestoreRevision, type RecordedBackupSettings } from "@kvorum/proto";
import {
  adviseResume,
  formatResumeCaveat,
  formatResumeCommand,
  RESUME_CONDITION,
} from "@kvorum/proto/text";
import {
  AutoJoin,
  type AutoJoinOptions,
  type InitialData,
} from "../lifecycle/auto-join/auto-join.ts";
import type { AutoJoinObservation, InitialDataState } from "../lifecycle/auto-join/choose-step.ts";
import { probeListed } from "../lifecycle/auto-join/probe-member.ts";
import type { AutoJoinSettings } from "../lifecycle/auto-join/protocol.ts";
import type { BackupArchive } from "../backup/restore/api.ts";
import { connectToPeers } from "../lifecycle/auto-join/peer-exchange.ts";
import type { StoreUrl } from "../backup/store/store-url.ts";
import type { Config } from "../config/config.ts";
import type { ConfigInput } from "../config/parse-config.ts";
import type { Env } from "../env/env.ts";
import { processVariables } from "../env/process-usage.ts";
import { formatTimestamp } from "../env/timestamp.ts";
import { toError } from "../lib/error-code.ts";
import { parseInitialCluster } from "../lib/initial-cluster.ts";
import type { Dialer } from "../peer/dialer.ts";
import { InheritedSettings } from "./inherited-settings.ts";
import { checkSnapshot, readRestoreIdentities, withPlainSnapshot } from "./initial-snapshot.ts";
import { getWalDirectory } from "./member-settings.ts";

export { servePeers } from "../lifecycle/auto-join/peer-exchange.ts";

export interface AutoJoinContext
  extends Pick<AutoJoinOptions, "env" | "removedFrom" | "startOver"> {
  readonly config: Config;
  readonly input: ConfigInput;
  readonly dialer: Dialer;
}

export function createAutoJoin(context: AutoJoinContext): AutoJoin {
  const { config, input, env, dialer } = context;
  const initialData: InitialData = {
    observe: () => observeInitialData(config, env),
    async restore(token, workDirectory) {
      const recorded = await restore(config, env, token, workDirectory);
      if (recorded !== undefined) warnOfBackupSettings(config, env, recorded);
    },
  };
  const settings = getSettings(config);
  const local = new InheritedSettings(config, input, env);
  return new AutoJoin({
    ...context,
    settings,
    peers: connectToPeers(dialer, config.flags["election-timeout"]),
    initialData,
    local,
  });
}

/** Returns the input of `chooseAutoJoinStep`. Changes nothing, needs no listener, and never rejects. */
export async function observeAutoJoin(
  config: Config,
  env: Env,
  dialer: Dialer,
): Promise<AutoJoinObservation> {
  const settings = getSettings(config);
  const [peers, initialData] = await Promise.all([
    probeListed({ settings, peers: connectToPeers(dialer, config.flags["election-timeout"]) }),
    observeInitialData(config, env),
  ]);
  return { settings, peers, ...initialData };
}

function getSettings(config: Config): AutoJoinSettings {
  const { flags, name, clientTls, peerTls } = config;
  const isReadReplica = flags["read-replica"];
  return {
    name,
    electionTimeoutMs: flags["election-timeout"],
    token: flags["initial-cluster-token"],
    peerUrls: flags["initial-advertise-peer-urls"].map(({ text }) => text),
    listed: parseInitialCluster(flags["initial-cluster"]),
    mayBootstrap:
      !isReadReplica && !flags["adopt-etcd-data"] && flags["initial-cluster-state"] === "new",
    isReadReplica,
    adopts: flags["adopt-etcd-data"],
    restores: config.initialRestore !== undefined,
    enablesAuth: flags["initial-auth"],
    isOpen: clientTls.trustedCaFile === "" && peerTls.trustedCaFile === "",
    dataDir: resolve(config.dataDir),
    walDir: getWalDirectory(config),
  };
}

async function observeInitialData(config: Config, env: Env): Promise<InitialDataState> {
  const [restoreProblem, archiveProblem] = await Promise.all(
    [checkRestoreSource(config), checkArchive(config, env)].map((check) =>
      check.then(
        () => undefined,
        (error: unknown) => toError(error).message,
      ),
    ),
  );
  return { restoreProblem, archiveProblem };
}

async function checkRestoreSource(config: Config): Promise<void> {
  const source = config.initialRestore;
  if (source === undefined) return;
  try {
    if (source.kind === "file") return await checkSnapshot(source.path, config.flags);
    const archive = await openRestoreArchive(config, source.url);
    await archive.plan(source.target).finally(() => archive.close());
  } catch (error) {
    throw new Error(`--initial-restore-from: ${toError(error).message}`, { cause: error });
  }
}

async function openRestoreArchive(
  { flags, storageEngine }: Config,
  url: StoreUrl,
): Promise<BackupArchive> {
  const { openArchive } = await import("../offline/index.ts");
  const identities = await readRestoreIdentities(flags);
  return openArchive(url.text, { identities, environment: processVariables(), storageEngine });
}

/** After the loss of every disk, an empty cluster would look healthy to clients that then act on the missing data. */
async function checkArchive({ backup: { url }, initialRestore }: Config, env: Env): Promise<void> {
  if (url === undefined) return;
  if (initialRestore?.kind === "archive" && initialRestore.url.text === url.text) return;
  const hasBackups = await holdsTimelines(url, env).catch((error: unknown) => {
    throw new Error(`cannot tell whether ${url.text} holds backups: ${toError(error).message}`);
  });
  if (!hasBackups) return;
  throw new Error(
    `all members are empty, but ${url.text} holds backups: to restore them, set --initial-restore-from to that URL; ` +
      "otherwise give --backup-to a new location",
  );
}

export async function holdsTimelines(url: StoreUrl, env: Env): Promise<boolean> {
  const { openObjectStore } = await import("../backup/store/open-store.ts");
  const { Catalog } = await import("../backup/format/catalog.ts");
  const store = await openObjectStore(url, env, processVariables());
  try {
    return (await new Catalog(store).timelines()).length > 0;
  } finally {
    store.close();
  }
}

/**
 * The revision is raised and marked compacted, because clients may have seen later ones. Returns the settings of the
 * source's continuous backup, if it had one.
 */
async function restore(
  config: Config,
  env: Env,
  token: string,
  workDirectory: string,
): Promise<RecordedBackupSettings | undefined> {
  const { flags, name, dataDir, storageEngine, initialRestore: source } = config;
  const { log } = env;
  if (source === undefined) return undefined;
  const offline = await import("../offline/index.ts");
  const peerUrls = flags["initial-advertise-peer-urls"].map(({ text }) => text);
  const member = {
    name,
    dataDir: resolve(dataDir),
    walDir: flags["wal-dir"] && resolve(flags["wal-dir"]),
    initialCluster: peerUrls.map((url) => `${name}=${url}`).join(","),
    initialClusterToken: token,
    initialAdvertisePeerUrls: peerUrls,
    log: (message: string, fields: Readonly<Record<string, string>>) => log.info(message, fields),
  };
  if (source.kind === "file") {
    const bump = { bumpRevision: 0n, markCompacted: false, autoBump: true };
    return withPlainSnapshot(source.path, flags, workDirectory, async (snapshotPath) => {
      const file = { snapshotPath, skipHashCheck: false, storageEngine };
      await offline.restoreSnapshot({ ...member, ...bump, ...file });
      return (await offline.describeSnapshot(snapshotPath)).backupSettings;
    });
  }
  const archive = await openRestoreArchive(config, source.url);
  try {
    const plan = await archive.plan(source.target);
    const { timeline } = plan;
    const warn = (message: string): void => log.warn(message);
    if (plan.isSuspect) log.warn("the last verification of this timeline failed", { timeline });
    const { revision, timeMs, backupSettings } = await archive.restoreDataDir(plan, {
      ...member,
      workDirectory,
      newRevision: chooseRestoreRevision(plan.highestRevision, env.clock.wallMs(), warn),
      advance: () => {},
      warn,
    });
    log.info("restored the archive", { timeline, revision, time: formatTimestamp(timeMs) });
    return backupSettings;
  } finally {
    archive.close();
  }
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
