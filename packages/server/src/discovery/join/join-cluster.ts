/**
 * `kvorum --join`: asks a running cluster to add this host as a member, and stores the response in the data
 * directory. The member then starts like any other member that joins an existing cluster.
 */
import { createConnection } from "node:net";
import type { JoinResponse } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import type { JoinSettings } from "../../config/join-settings.ts";
import type { Env } from "../../env/env.ts";
import { tryStat } from "../../env/file-io.ts";
import { createPrivateDirectory } from "../../env/private-directory.ts";
import { toError } from "../../lib/error-code.ts";
import { isJoinToken, type JoinToken, parseJoinToken } from "../../lib/join-token.ts";
import { parseUrl } from "../../lib/member-url.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import { checkNoUnfinishedRestore } from "../../member/bootstrap/unfinished-restore.ts";
import { formatId } from "../../membership/member.ts";
import { createJoinerKey } from "./joiner-key.ts";
import { chooseUrls } from "./joiner-urls.ts";
import { requestJoin } from "./request-join.ts";
import { saveJoinSettings } from "./save-join-settings.ts";
import { resolveTlsOptions } from "./trust.ts";

const CONNECT_TIMEOUT_MS = 5_000;

/** Rejects with StartError, leaving the cluster and this host unchanged. */
export async function joinCluster(config: Config, join: JoinSettings, env: Env): Promise<void> {
  const { dataDir, name } = config;
  await checkDirectoryUnused(dataDir, env);
  await checkNoUnfinishedRestore(env.fs, dataDir);
  const token = toJoinToken(join.source);
  const address = await findSourceAddress(token.endpoints);
  const urls = await chooseUrls(config, join.explicitFlags, address);
  const tls = await resolveTlsOptions(token, config, env);
  const key = token.caFingerprint === "" ? undefined : await createJoinerKey(urls);
  const isNew = await createPrivateDirectory(env.fs, dataDir);
  const peerUrls = [...urls.peers.advertise];
  const fields = { name, endpoints: token.endpoints, "peer-urls": peerUrls };
  env.log.info("joining a running cluster", { ...fields, "data-dir": dataDir });
  let response: JoinResponse;
  try {
    response = await requestJoin(token, { name, peerUrls, ...key?.request }, { env, tls });
  } catch (error) {
    if (isNew) await env.fs.remove(dataDir);
    throw error;
  }
  await saveJoinSettings({ config, join, token, urls, key, response }, env.fs);
  const msg = "the cluster added this member and will promote it once it has caught up";
  const id = formatId(response.memberId);
  env.log.info(msg, { "local-member-id": id, "data-dir": dataDir });
}

/** A member's URL can be used instead of a token if the cluster requires no invitation. */
function toJoinToken(from: string): JoinToken {
  if (isJoinToken(from)) return parseJoinToken(from);
  return {
    endpoints: from.split(","),
    clusterId: 0n,
    invitation: "",
    secret: new Uint8Array(),
    expiresMs: 0,
    name: "",
    caFingerprint: "",
    certificate: new Uint8Array(),
  };
}

async function checkDirectoryUnused(dataDir: string, { fs }: Env): Promise<void> {
  if ((await tryStat(fs, `${dataDir}/member`)) === undefined) return;
  const isEtcd = (await tryStat(fs, `${dataDir}/member/snap/db`)) !== undefined;
  throw new StartError(
    `data directory ${dataDir} already contains ${isEtcd ? "an etcd member" : "a member"}: ` +
      "choose another directory with --data-dir, or start the member there without --join",
  );
}

/**
 * Finds the local address that this host uses to reach the cluster. Tries the endpoints in order, and rejects
 * with StartError if none is reachable.
 */
async function findSourceAddress(endpoints: readonly string[]): Promise<string> {
  const failures: string[] = [];
  for (const endpoint of endpoints) {
    try {
      return await localAddressTo(endpoint);
    } catch (error) {
      failures.push(`${endpoint}: ${toError(error).message}`);
    }
  }
  throw new StartError(`no member of the cluster can be reached (${failures.join("; ")})`);
}

function localAddressTo(endpoint: string): Promise<string> {
  const { hostname: host, port } = parseUrl(endpoint);
  return new Promise((resolve, reject) => {
    const socket = createConnection({ host, port: Number(port) });
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy(new Error("connection timed out")));
    socket.once("error", reject);
    socket.once("connect", () => {
      resolve(socket.localAddress ?? host);
      socket.destroy();
    });
  });
}
