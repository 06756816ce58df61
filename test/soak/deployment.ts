/** Three members as production runs them: mTLS on both ports, and RBAC with users from certificates. */
import { readFileSync } from "node:fs";
import { type Client, createClient } from "@kvorum/client";
import { Authority, type IssuedFiles } from "../../packages/server/src/tls/testing/authority.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl } from "../harness/ctl.ts";
import { launcher } from "../harness/server-kind.ts";

export interface Deployment {
  readonly cluster: Cluster;
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly rootFiles: IssuedFiles;
  readonly root: Client;
  /** A user with permissions below /soak/ only. */
  readonly app: Client;
  /** kvorumctl as root. */
  readonly ctl: Ctl;
}

export async function deploy(flags: Readonly<Record<string, string>>): Promise<Deployment> {
  const cluster = await Cluster.create({ size: 3, flags });
  const ca = new Authority();
  const caFile = ca.writeFile(cluster.folder);
  const issue = (commonName: string): IssuedFiles =>
    ca.issueFiles(cluster.folder, commonName, { commonName });
  for (const { name, flags: own } of cluster.members) {
    for (const [flag, value] of Object.entries(own)) {
      own[flag] = value.replaceAll("http:", "https:");
    }
    const { certFile, keyFile } = issue(name);
    for (const side of ["", "peer-"]) {
      own[`${side}cert-file`] = certFile;
      own[`${side}key-file`] = keyFile;
      own[`${side}trusted-ca-file`] = caFile;
      own[`${side}client-cert-auth`] = "true";
    }
  }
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
  const tlsFlags = [
    `--cacert=${caFile}`,
    `--cert=${rootFiles.certFile}`,
    `--key=${rootFiles.keyFile}`,
  ];
  const ctl = new Ctl(
    "kvorumctl",
    [...launcher("kvorumctl"), ...tlsFlags, "--dial-timeout=30s"],
    endpoints.join(),
  );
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
