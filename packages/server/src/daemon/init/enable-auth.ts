/** Runs the new member in this process, just long enough to store the cluster settings and enable auth. */
import { X509Certificate } from "node:crypto";
import type { Client } from "@kvorum/client";
import {
  areSameUrls,
  Auth,
  canonicalHost,
  Certificates,
  EtcdError,
  GrpcCode,
  isError,
  isUnspecifiedHost,
  type Setting,
  Settings,
} from "@kvorum/proto";
import { ignoreExistingAccount } from "../../base/lib/status-errors.ts";
import type { Config } from "../../config/config.ts";
import { requireConfig } from "../../config/parse-config.ts";
import { MemberRunner } from "../startup/member-runner.ts";
import { loadConfigInput } from "../embed/config-input.ts";
import type { Env } from "../../base/env/env.ts";
import { readFile } from "../../base/env/file-io.ts";
import { findFreePorts, findLoopbackAddress } from "../../base/env/free-ports.ts";
import { toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { listHosts, LOCAL_HOSTS } from "../../features/pki/member-hosts.ts";
import { ADMIN_USER, type AdminCredentials } from "./admin-context.ts";
import { httpsUrl } from "./member-urls.ts";

const ROOT_ROLE = "root";
const REFUSALS: readonly number[] = [GrpcCode.InvalidArgument, GrpcCode.FailedPrecondition];
const TIMEOUT_MS = 30_000;

/** Loads the configuration exactly as the member will. Rejects with `ValueError`. */
export async function loadMemberConfig(configFile: string): Promise<Config> {
  return requireConfig(await loadConfigInput(["--config-file", configFile], {}));
}

/** Meanwhile, the member listens only on the loopback address, and requires a client certificate. */
export async function enableAuth(
  config: Config,
  admin: AdminCredentials,
  env: Env,
  { settings, sans }: { readonly settings: Setting[]; readonly sans: readonly string[] },
): Promise<void> {
  const { createClient } = await import("@kvorum/client");
  const [port = 0] = await findFreePorts(1);
  const url = httpsUrl(await findLoopbackAddress(), port);
  const stopped = Promise.withResolvers<Error | undefined>();
  const runner = new MemberRunner({
    isInit: true,
    input: await loadConfigInput([], {}),
    config: {
      ...config,
      flags: {
        ...config.flags,
        "dry-run": false,
        "enable-distributed-tracing": false,
        "initial-cluster-state": "new",
        "listen-client-urls": [url],
        "listen-client-http-urls": [],
        "listen-metrics-urls": [],
        "listen-peer-urls": [],
      },
      backup: { ...config.backup, url: undefined },
    },
    env,
    onStopped: stopped.resolve,
  });
  const client = createClient({
    endpoints: [url.text],
    tls: {
      ca: Buffer.from(admin.ca),
      cert: Buffer.from(admin.certificate),
      key: Buffer.from(admin.key),
    },
    commandTimeoutMs: TIMEOUT_MS,
    failFast: true,
  });
  const configure = async (): Promise<undefined> => {
    await runner.start();
    await updatePeerUrls(client, [...config.peerUrls]);
    if (settings.length > 0) await client.call(Settings.change, { set: settings });
    await shareNames(client, config, sans, env);
    await addAdmin(client);
  };
  try {
    const failure = await Promise.race([
      configure(),
      stopped.promise.then((error) => error ?? new Error("the member stopped")),
    ]);
    if (failure !== undefined) throw failure;
  } catch (error) {
    throw explainRejection(error);
  } finally {
    client.close();
    await runner.stop();
  }
}

/** The client reports a failed TLS handshake as a timeout, with the reason as its cause. */
function explainRejection(error: unknown): Error {
  const { cause } = toError(error);
  if (!(error instanceof EtcdError) || !isError(cause)) return toError(error);
  return new Error(
    `cannot connect to the new member (${cause.message}): ` +
      "if you gave --ca-file, it must hold a valid CA and its whole chain up to the root",
    { cause: error },
  );
}

/** A restored member has the peer URLs that were given to the restore, by default http://localhost:2380. */
async function updatePeerUrls(client: Client, peerURLs: string[]): Promise<void> {
  const { members } = await client.cluster.memberList();
  for (const member of members.filter((other) => !areSameUrls(other.peerURLs, peerURLs))) {
    await client.cluster.memberUpdate({ ID: member.ID, peerURLs });
  }
}

/** Even without a name to add, the request gives the member's certificate the shared names of restored data. */
async function shareNames(
  client: Client,
  { flags, clientTls }: Config,
  sans: readonly string[],
  { fs }: Env,
): Promise<void> {
  const own = flags["initial-advertise-peer-urls"].map(({ hostname }) => canonicalHost(hostname));
  const add = sans.filter(
    (san) => !own.includes(san) && !LOCAL_HOSTS.includes(san) && !isUnspecifiedHost(san),
  );
  await client.call(Certificates.changeNames, { add }).catch((error: unknown) => {
    if (!(error instanceof EtcdError) || !REFUSALS.includes(error.code)) throw error;
    throw new ValueError(`--san: ${error.message}`);
  });
  const hosts = listHosts(new X509Certificate(await readFile(fs, clientTls.certFile)));
  const missing = add.find((name) => !hosts.includes(name));
  if (missing !== undefined) throw new Error(`cannot add ${missing} to the member's certificate`);
}

/** Restored data may have the user, the role and auth already. The certificate then authenticates that user. */
async function addAdmin(client: Client): Promise<void> {
  const user = { name: ADMIN_USER, options: { noPassword: true } };
  await client.call(Auth.userAdd, user).catch(ignoreExistingAccount);
  await client.call(Auth.roleAdd, { name: ROOT_ROLE }).catch(ignoreExistingAccount);
  await client.call(Auth.userGrantRole, { user: ADMIN_USER, role: ROOT_ROLE });
  await client.call(Auth.authEnable, {});
}
