import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestCa, type IssuedFiles } from "../../packages/server/src/tls/testing/test-ca.ts";
import { waitForPromotion } from "../e2e/invitation-helpers.ts";
import { makeTempDir } from "./cleanup.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { Ctl } from "./ctl.ts";
import type { Member } from "./member.ts";
import { launcher } from "./server-kind.ts";

export interface SecureCluster {
  readonly cluster: Cluster;
  /** Connects to the first member, with a certificate for the user root. */
  readonly ctl: Ctl;
  /** The directory that holds all certificates and keys. */
  readonly secretsDir: string;
  readonly caFile: string;
  /** Issues a client certificate for a user. */
  readonly issue: (user: string) => IssuedFiles;
}

/** Creates members with mTLS on both ports. Kvorum, the default, also gets the CA key. Does not start them. */
export async function createSecureCluster(options: ClusterOptions): Promise<SecureCluster> {
  const secretsDir = makeTempDir("secrets");
  const testCa = new TestCa();
  const ca = testCa.writeFile(secretsDir);
  const caKey = join(secretsDir, "ca-key.pem");
  writeFileSync(caKey, testCa.key, { mode: 0o600 });
  const { certFile, keyFile } = testCa.issueFiles(secretsDir, "root", { commonName: "root" });
  const { kind = "kvorum" } = options;
  const flags: Record<string, string> = {
    ...(kind === "kvorum" ? { "authority-key-file": caKey } : {}),
    ...options.flags,
  };
  for (const side of ["", "peer-"]) {
    flags[`${side}cert-file`] = certFile;
    flags[`${side}key-file`] = keyFile;
    flags[`${side}trusted-ca-file`] = ca;
    flags[`${side}client-cert-auth`] = "true";
  }
  const cluster = await Cluster.create({ ...options, kind, flags });
  for (const member of cluster.members) {
    for (const [flag, value] of Object.entries(member.flags)) {
      member.flags[flag] = value.replaceAll("http:", "https:");
    }
  }
  const tls = [`--cacert=${ca}`, `--cert=${certFile}`, `--key=${keyFile}`];
  const command = [...launcher("kvorumctl"), ...tls, "--dial-timeout=25s", "--command-timeout=25s"];
  return {
    cluster,
    secretsDir,
    caFile: ca,
    issue: (commonName) => testCa.issueFiles(secretsDir, `user-${commonName}`, { commonName }),
    ctl: new Ctl("kvorumctl", command, `https://${cluster.member(0).endpoint}`),
  };
}

/** Adds a voting member that gets its certificates from the cluster. */
export async function joinByInvitation(
  cluster: Cluster,
  ctl: Ctl,
  name = "invited",
): Promise<Member> {
  const member = await cluster.newMember(name);
  for (const [flag, value] of Object.entries(member.flags)) {
    if (flag.endsWith("-urls")) member.flags[flag] = value.replace("http:", "https:");
    else if (flag !== "data-dir") delete member.flags[flag];
  }
  const line = await ctl.out("member", "invite", `--name=${member.name}`);
  member.command = [...member.command, ...line.trim().split(" ").slice(1)];
  await member.start();
  await waitForPromotion(ctl, member.name);
  return member;
}
