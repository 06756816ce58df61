/** Connects `--auto-join` to the configuration, the peer port and the backup archive. */
import { resolve } from "node:path";
import {
  AutoJoin,
  type AutoJoinOptions,
  type InitialData,
} from "../features/auto-join/auto-join.ts";
import type { AutoJoinObservation, InitialDataState } from "../features/auto-join/choose-step.ts";
import { probeListed } from "../features/auto-join/probe-member.ts";
import type { AutoJoinSettings } from "../features/auto-join/protocol.ts";
import { connectToPeers } from "../features/auto-join/peer-exchange.ts";
import type { StoreUrl } from "../base/object-store/store-url.ts";
import type { Config } from "../config/config.ts";
import type { ConfigInput } from "../config/parse-config.ts";
import type { Env } from "../base/env/env.ts";
import { processVariables } from "../base/env/process-usage.ts";
import { toError } from "../base/lib/error-code.ts";
import { parseInitialCluster } from "../base/lib/initial-cluster.ts";
import type { Dialer } from "../member/peer/dialer.ts";
import { InheritedSettings } from "./inherited-settings.ts";
import { getWalDirectory } from "./member-settings.ts";

export { servePeers } from "../features/auto-join/peer-exchange.ts";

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
      const { restoreInitial } = await import("./initial-restore.ts");
      await restoreInitial(config, env, token, workDirectory);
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
    peerUrls: config.peerUrls,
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
  if (config.initialRestore === undefined) return;
  try {
    await (await import("./initial-restore.ts")).checkInitial(config);
  } catch (error) {
    throw new Error(`--initial-restore-from: ${toError(error).message}`, { cause: error });
  }
}

/** After the loss of every disk, an empty cluster would look healthy to clients that then act on the missing data. */
async function checkArchive({ backup: { url }, initialRestore }: Config, env: Env): Promise<void> {
  if (url === undefined) return;
  if (initialRestore?.url?.text === url.text) return;
  if (
    initialRestore &&
    url.scheme === "file" &&
    resolve(initialRestore.location) === resolve(url.path)
  )
    return;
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
  const { openObjectStore } = await import("../base/object-store/open-store.ts");
  const { Catalog } = await import("../store/archive/catalog.ts");
  const store = await openObjectStore(url, env, processVariables());
  try {
    return (await new Catalog(store).timelines()).length > 0;
  } finally {
    store.close();
  }
}
