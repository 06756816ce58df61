/** Connects `--auto-join` to the configuration, the peer port and the backup archive. */
import { resolve } from "node:path";
import { defaultRestoreRevision, RESTORE_BUMP_DEFAULT } from "@kvorum/proto";
import { AutoJoin, type InitialData } from "../lifecycle/auto-join/auto-join.ts";
import { connectToPeers } from "../lifecycle/auto-join/peer-exchange.ts";
import type { StoreUrl } from "../backup/store/store-url.ts";
import type { Config } from "../config/config.ts";
import { decodeFile } from "../config/text-file.ts";
import type { Env } from "../env/env.ts";
import { readFile } from "../env/file-io.ts";
import { processVariables } from "../env/process-usage.ts";
import { formatTimestamp } from "../env/timestamp.ts";
import { toError } from "../lib/error-code.ts";
import { parseInitialCluster } from "../lib/initial-cluster.ts";
import type { Dialer } from "../peer/dialer.ts";
import { getWalDirectory } from "./member-settings.ts";

export { servePeers } from "../lifecycle/auto-join/peer-exchange.ts";

export function createAutoJoin(
  config: Config,
  env: Env,
  dialer: Dialer,
  removedFrom: bigint | undefined,
): AutoJoin {
  const { flags, name, clientTls, peerTls } = config;
  const isReadReplica = flags["read-replica"];
  const settings = {
    name,
    token: flags["initial-cluster-token"],
    peerUrls: flags["initial-advertise-peer-urls"].map(({ text }) => text),
    listed: parseInitialCluster(flags["initial-cluster"]),
    mayBootstrap: !isReadReplica && flags["initial-cluster-state"] === "new",
    isReadReplica,
    restores: config.initialRestore !== undefined,
    enablesAuth: flags["initial-auth"],
    isOpen: clientTls.trustedCaFile === "" && peerTls.trustedCaFile === "",
    dataDir: resolve(config.dataDir),
    walDir: getWalDirectory(config),
  };
  const initialData: InitialData = {
    checkArchive: () => checkArchive(config, env),
    restore: (token, workDirectory) => restore(config, env, token, workDirectory),
  };
  return new AutoJoin({ settings, env, peers: connectToPeers(dialer), initialData, removedFrom });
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

async function holdsTimelines(url: StoreUrl, env: Env): Promise<boolean> {
  const { openObjectStore } = await import("../backup/store/open-store.ts");
  const { Catalog } = await import("../backup/format/catalog.ts");
  const store = await openObjectStore(url, env, processVariables());
  try {
    return (await new Catalog(store).timelines()).length > 0;
  } finally {
    store.close();
  }
}

/** The revision is raised and marked compacted, because clients may have seen later ones. */
async function restore(
  { flags, name, dataDir, storageEngine, initialRestore: source }: Config,
  { fs, log }: Env,
  token: string,
  workDirectory: string,
): Promise<void> {
  if (source === undefined) return;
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
    const bump = { bumpRevision: BigInt(RESTORE_BUMP_DEFAULT), markCompacted: true };
    const file = { snapshotPath: source.path, skipHashCheck: false, storageEngine };
    return offline.restoreSnapshot({ ...member, ...bump, ...file });
  }
  const identityFile = flags["initial-restore-identity-file"];
  const archive = await offline.openArchive(source.url.text, {
    identities: identityFile
      ? decodeFile(identityFile, await readFile(fs, identityFile))
      : undefined,
    environment: processVariables(),
    storageEngine,
  });
  try {
    const plan = await archive.plan(source.target);
    const { timeline } = plan;
    if (plan.isSuspect) log.warn("the last verification of this timeline failed", { timeline });
    const { revision, timeMs } = await archive.restoreDataDir(plan, {
      ...member,
      workDirectory,
      newRevision: defaultRestoreRevision(plan.highestRevision),
      advance: () => {},
      warn: (message) => log.warn(message),
    });
    log.info("restored the archive", { timeline, revision, time: formatTimestamp(timeMs) });
  } finally {
    archive.close();
  }
}
