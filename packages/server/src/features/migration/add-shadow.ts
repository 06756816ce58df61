/** `--shadow`: adds this member to an etcd cluster as a learner, unless an earlier attempt has. */
import type { Client, TlsOptions } from "@kvorum/client";
import { areSameUrls, Auth, EtcdError, EtcdErrors, Maintenance, type Member } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import type { Env } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import { toError } from "../../base/lib/error-code.ts";
import {
  type BootstrapState,
  ExcludedError,
  StartError,
} from "../../member/bootstrap/bootstrap.ts";
import { formatId } from "../../store/membership/member.ts";
import { readCertificates } from "../../transport/tls/certificate-files.ts";

export interface ShadowOptions {
  readonly config: Config;
  readonly env: Env;
  /** True if an earlier start has created a log, which is still empty. */
  readonly hasLog: boolean;
}

const TIMEOUT_MS = 10_000;
/** etcd adds no member until all have been connected for five seconds. */
const ADD_ATTEMPTS = 10;
const RETRY_MS = 1_000;

const REMEDIES = [
  [EtcdErrors.tooManyLearners, "promote or remove the other learner"],
  [EtcdErrors.unhealthy, "start the members that are down"],
  [
    EtcdErrors.peerUrlExists,
    "choose another --initial-advertise-peer-urls, or remove the member that has it",
  ],
  [EtcdErrors.authFailed, "correct ETCD_SHADOW_PASSWORD or --shadow-password"],
  ...[EtcdErrors.permissionDenied, EtcdErrors.userEmpty, EtcdErrors.userNotFound].map(
    (error) =>
      [
        error,
        "give root's credentials in --shadow-cert-file and --shadow-key-file, or in ETCD_SHADOW_PASSWORD",
      ] as const,
  ),
] as const;

async function readTls(
  { flags, clientTls, peerTls }: Config,
  { fs }: Env,
): Promise<TlsOptions | undefined> {
  if (!flags.shadow.includes("https:")) return undefined;
  const certFile = flags["shadow-cert-file"] || clientTls.certFile;
  const keyFile = flags["shadow-key-file"] || clientTls.keyFile;
  const trustedCaFile = clientTls.trustedCaFile || peerTls.trustedCaFile;
  const { serverPair, ca } = await readCertificates(fs, { certFile, keyFile, trustedCaFile });
  return { ...serverPair, ca };
}

/** The cluster that a shadow member is about to join. */
export interface ShadowTarget {
  readonly clusterId: bigint;
  readonly members: readonly Member[];
  readonly version: string;
  readonly databaseBytes: number;
}

/** Changes nothing. Rejects with StartError, also if the credentials are not root's. */
export function observeShadowTarget(options: Omit<ShadowOptions, "hasLog">): Promise<ShadowTarget> {
  return withClient(options, async (client) => {
    const { header, members } = await client.cluster.memberList();
    // etcd requires the same role for this as for adding a member.
    await client.call(Auth.roleList, {});
    const { version, dbSize } = await client.call(Maintenance.status, {});
    return { clusterId: header!.clusterId, members, version, databaseBytes: Number(dbSize) };
  });
}

/** Changes nothing on this host. Rejects with StartError. */
export function addShadow(options: ShadowOptions): Promise<BootstrapState> {
  const endpoints = options.config.flags.shadow;
  options.env.log.info("asking etcd to add this member as a learner", { endpoints });
  return withClient(options, (client) => addLearner(client, options));
}

async function withClient<T>(
  { config, env }: Omit<ShadowOptions, "hasLog">,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const { shadow, "shadow-password": password } = config.flags;
  const { createClient, passwordToken } = await import("@kvorum/client");
  using client = createClient({
    endpoints: shadow.split(","),
    tls: await readTls(config, env),
    failFast: true,
    commandTimeoutMs: TIMEOUT_MS,
    authToken:
      password === ""
        ? undefined
        : (own) => passwordToken(own, { name: "root", password }, TIMEOUT_MS),
  });
  try {
    return await use(client);
  } catch (error) {
    if (error instanceof StartError) throw error;
    const remedy = REMEDIES.find(([known]) => error instanceof EtcdError && error.is(known))?.[1];
    const reason = toError(toError(error).cause ?? error).message;
    throw new StartError(
      `cannot add a shadow member through ${shadow}: ${reason}${remedy ? `: ${remedy}` : ""}`,
    );
  }
}

async function addLearner(
  client: Client,
  { config, env, hasLog }: ShadowOptions,
): Promise<BootstrapState> {
  const { clock, log } = env;
  const urls = [...config.peerUrls];

  const { header, members } = await client.cluster.memberList();
  const isLocal = ({ peerURLs, isLearner, name }: Member): boolean =>
    isLearner && name === "" && areSameUrls(peerURLs, urls);
  const remotes = members
    .filter((member) => !isLocal(member))
    .map(({ ID: id, isReadReplica: _isReadReplica, ...member }) => ({ id, ...member }));
  let local = members.find(isLocal);
  if (hasLog && local === undefined) {
    throw new ExcludedError(
      `this shadow member was removed from the cluster before it received any data: delete ${config.dataDir}`,
    );
  }
  // A shadow member publishes nothing, so this one may have run before and lost the entries that it acknowledged.
  if (!hasLog && local !== undefined) {
    await client.cluster.memberRemove(local.ID);
    local = undefined;
  }
  for (let attempt = 1; local === undefined; attempt++) {
    try {
      local = (await client.cluster.memberAdd({ peerURLs: urls, isLearner: true })).member;
    } catch (error) {
      if (
        attempt === ADD_ATTEMPTS ||
        !(error instanceof EtcdError && error.is(EtcdErrors.unhealthy))
      )
        throw error;
      log.info("waiting for all etcd members to be connected");
      await sleep(clock, RETRY_MS);
    }
  }
  log.info("etcd has added this member as a learner", { "local-member-id": formatId(local.ID) });
  const hardState = { term: 0, vote: 0n, commit: 0 };
  return {
    memberId: local.ID,
    clusterId: header!.clusterId,
    entries: [],
    hardState,
    remotes,
    joinsEtcd: true,
  };
}
