/**
 * `kvorum --join`: asks a running cluster to add this host as a member, and stores the response in the data
 * directory. The member then starts like any other member that joins an existing cluster.
 */
import { once } from "node:events";
import { createConnection } from "node:net";
import { JoinResponse, Member, type PreflightResponse } from "@kvorum/proto";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import type { Config } from "../../../config/config.ts";
import type { JoinSettings } from "../../../config/join-step.ts";
import { type JoinedSettings, joinedFilePath } from "../../../config/joined-settings.ts";
import { type ConfigInput, parseConfig } from "../../../config/parse-config.ts";
import type { Env } from "../../../base/env/env.ts";
import { formatTimestamp } from "../../../base/env/timestamp.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { isJoinToken, type JoinToken, parseJoinToken } from "../../../base/lib/join-token.ts";
import { parseUrl } from "../../../base/lib/member-url.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { formatId } from "../../../store/membership/member.ts";
import { isVerdict, JoinClient } from "./join-client.ts";
import { JoinerDirectories } from "./joiner-directories.ts";
import { checkFiles, checkNeededFlags } from "./joiner-flags.ts";
import { createJoinerKey } from "./joiner-key.ts";
import { chooseUrls, type Route } from "./joiner-urls.ts";
import { createJoinedSettings, type JoinPlan, saveJoinSettings } from "./save-join-settings.ts";
import { ClockSkewError, resolveTlsOptions } from "./trust.ts";

const CONNECT_TIMEOUT_MS = 5_000;
/** The files that a cluster with a signer provides. */
const ISSUED_FILES = ["cert-file", "trusted-ca-file", "peer-cert-file", "peer-trusted-ca-file"];

/** A member that the cluster has added, and that has not started yet. */
export interface Admission {
  /** The configuration to start with, which includes the cluster's settings. */
  readonly config: Config;
  /** Call if the first start fails. Removes the member from the cluster and this host, and logs the result. Never rejects. */
  withdraw(): Promise<void>;
}

/** A join that the cluster and this host have approved, and that has changed neither. */
export interface PreparedJoin {
  readonly endpoints: readonly string[];
  /** If this rejects, the cluster and this host are unchanged, or the log says otherwise. */
  commit(): Promise<Admission>;
}

/** `config` was parsed from `input`. */
export async function prepareJoin(
  config: Config,
  join: JoinSettings,
  { input, env }: { readonly input: ConfigInput; readonly env: Env },
): Promise<PreparedJoin> {
  const token = toJoinToken(join.source);
  const { endpoints } = token;
  const explain = (error: unknown): never => {
    throw explainExpiry(error, token, env);
  };
  await checkFiles(config, env.fs);
  const urls = await chooseUrls(config, join.explicitFlags, await findRoute(endpoints));
  const tls = await resolveTlsOptions(token, config, env).catch(explain);
  const { name, dataDir } = config;
  const key = token.caFingerprint === "" ? undefined : await createJoinerKey(name, urls);
  const peerUrls = [...urls.peers.advertise];
  env.log.info("joining a running cluster", {
    name,
    endpoints,
    "peer-urls": peerUrls,
    "data-dir": dataDir,
  });
  const joiner = { name, peerUrls, readReplica: config.flags["read-replica"], ...key?.request };
  const client = new JoinClient(token, joiner, { env, tls });
  const plan = { config, join, token, urls, key };
  const preflight = await client.preflight().catch(explain);
  checkNeededFlags(preflight.neededFlags, plan);
  mergeSettings(plan, createJoinedSettings(plan, predictResponse(plan, preflight)), input);
  const commit = async (): Promise<Admission> => {
    const directories = await JoinerDirectories.prepare(config.flags, env.fs);
    try {
      const response = await client.join().catch(explain);
      return await admit(plan, response, { client, directories, input, env });
    } catch (error) {
      await directories.removeIfEmpty();
      throw error;
    }
  };
  return { endpoints, commit };
}

interface JoinContext {
  readonly client: JoinClient;
  readonly directories: JoinerDirectories;
  readonly input: ConfigInput;
  readonly env: Env;
}

async function admit(
  plan: JoinPlan,
  response: JoinResponse,
  context: JoinContext,
): Promise<Admission> {
  const { input, env } = context;
  const id = formatId(response.memberId);
  const withdraw = (): Promise<void> => withdrawMember(id, context);
  try {
    const config = mergeSettings(plan, createJoinedSettings(plan, response), input);
    await saveJoinSettings(plan, response, env.fs);
    const msg = plan.config.flags["read-replica"]
      ? "the cluster added this member as a read replica"
      : "the cluster added this member and will promote it once it has caught up";
    env.log.info(msg, { "local-member-id": id, "data-dir": config.dataDir });
    return { config, withdraw };
  } catch (error) {
    await withdraw();
    throw error;
  }
}

async function withdrawMember(
  id: string,
  { client, directories, env }: JoinContext,
): Promise<void> {
  const fields = { "local-member-id": id };
  try {
    await client.withdraw();
    await directories.restore();
    env.log.warn("undid the join, because this member cannot start", {
      ...fields,
      remedy: "fix the cause, then run the same command again",
    });
  } catch (error) {
    env.log.warn("cannot undo the join, so the cluster may still have this member", {
      ...fields,
      error,
      remedy:
        "fix the cause, then run the same command again; or run " +
        `kvorumctl member remove ${id}, move the data directory aside and create a new invitation`,
    });
  }
}

/** Returns a stand-in for the response to the join, with which the merged settings can be validated. */
function predictResponse(
  { key }: JoinPlan,
  { settings, neededFlags, peerUrls }: PreflightResponse,
): JoinResponse {
  const isIssued = key !== undefined && !neededFlags.some((flag) => flag.endsWith("cert-file"));
  const files = isIssued ? ISSUED_FILES.map((flag) => ({ flag, content: "" })) : [];
  const members = [Member.create({ ID: 1n, peerURLs: peerUrls })];
  return JoinResponse.create({ memberId: 1n, members, settings, files });
}

/** Returns the configuration that a start with these saved settings would have. Throws StartError if it is invalid. */
function mergeSettings(
  { config, join }: JoinPlan,
  saved: JoinedSettings,
  input: ConfigInput,
): Config {
  const savedPath = joinedFilePath(config.dataDir);
  const result = parseConfig({
    ...input,
    // Standard input and pipes can be read only once.
    readFile: (path) =>
      path === join.file
        ? Buffer.from(`${join.source} --name=${config.name}`)
        : input.readFile(path),
    readSaved: (path) => (path === savedPath ? Buffer.from(JSON.stringify(saved)) : undefined),
  });
  if (result.kind === "run") return result.config;
  const reason = result.notices.at(-1)?.fields["error"];
  throw new StartError(`the cluster's settings are not valid on this host: ${String(reason)}`);
}

/**
 * The cluster cannot report an expiry if TLS rejects the invitation's certificate, or if it has discarded the
 * invitation. The token's expiry is checked only after a failure, because this host's clock may be wrong.
 */
function explainExpiry(error: unknown, { expiresMs }: JoinToken, { clock }: Env): unknown {
  const isExplained = isVerdict(toError(error).cause) || error instanceof ClockSkewError;
  if (expiresMs === 0 || clock.wallMs() < expiresMs || isExplained) return error;
  const reason = `the invitation expired at ${formatTimestamp(expiresMs)}: create a new one`;
  return new StartError("cannot join the cluster", { cause: new Error(reason) });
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

/**
 * Finds the local address that this host uses to reach the cluster. Tries the endpoints in order, and rejects
 * with StartError if none is reachable.
 */
async function findRoute(endpoints: readonly string[]): Promise<Route> {
  const failures: string[] = [];
  for (const endpoint of endpoints) {
    try {
      return await routeTo(endpoint);
    } catch (error) {
      failures.push(`${endpoint}: ${toError(error).message}`);
    }
  }
  throw new StartError(`no member of the cluster can be reached (${failures.join("; ")})`);
}

async function routeTo(endpoint: string): Promise<Route> {
  const { hostname: host, port } = parseUrl(endpoint);

  const socket = createConnection({ host, port: Number(port), ...TCP_OPTIONS });
  socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy(new Error("connection timed out")));
  await once(socket, "connect");
  const { localAddress: address = host, remoteAddress = host } = socket;
  socket.destroy();
  return { address, remoteAddress };
}
