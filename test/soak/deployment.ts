/** Three members configured as in production: mTLS on both ports, and RBAC with users from client certificates. */
import { readFileSync } from "node:fs";
import { type Client, createClient } from "@kvorum/client";
import type { IssuedFiles } from "../../packages/server/src/tls/testing/test-ca.ts";
import type { Cluster } from "../harness/cluster.ts";
import type { Ctl } from "../harness/ctl.ts";
import { createSecureCluster } from "../harness/secure-cluster.ts";

export interface Deployment {
  readonly cluster: Cluster;
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly rootFiles: IssuedFiles;
  readonly root: Client;
  /** A client whose user has permissions only under /soak/. */
  readonly app: Client;
  /** kvorumctl as root. */
  readonly ctl: Ctl;
}

export async function deploy(flags: Readonly<Record<string, string>>): Promise<Deployment> {
  const { caFile, cluster, ctl: first, issue } = await createSecureCluster({ size: 3, flags });
  await cluster.startAll();
  const endpoints = cluster.members.map(({ endpoint }) => `https://${endpoint}`);
  const connect = ({ certFile, keyFile }: IssuedFiles): Client => {
    const tls = {
      ca: readFileSync(caFile),
      cert: readFileSync(certFile),
      key: readFileSync(keyFile),
    };
    return createClient({ endpoints, tls, commandTimeoutMs: 30_000 });
  };
  const rootFiles = issue("root");
  const ctl = first.withEndpoints(endpoints.join());
  for (const line of [
    "user add root --no-password",
    "user add app --no-password",
    "role add app",
    "role grant-permission app readwrite /soak/ --prefix",
    "user grant-role app app",
    "auth enable",
  ]) {
    await ctl.out(...line.split(" "));
  }
  return {
    cluster,
    endpoints,
    caFile,
    rootFiles,
    root: connect(rootFiles),
    app: connect(issue("app")),
    ctl,
  };
}
