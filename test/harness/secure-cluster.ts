import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type {
  IssuedFiles,
  TestCa,
} from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { waitForPromotion } from "../e2e/invitation-helpers.ts";
import { makeTempDir } from "./cleanup.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { ClusterCertificates } from "./cluster-certificates.ts";
import type { Ctl } from "./ctl.ts";
import type { Member } from "./member.ts";

export interface SecureCluster {
  readonly cluster: Cluster;
  /** Connects to the first member, with a certificate for the user root. */
  readonly ctl: Ctl;
  /** The directory that holds all certificates and keys. */
  readonly secretsDir: string;
  readonly ca: TestCa;
  readonly caFile: string;
  /** Issues a client certificate for a user. */
  readonly issue: (user: string) => IssuedFiles;
}

/** Creates members with mTLS on both ports. Kvorum, the default, also gets the CA key. Does not start them. */
export async function createSecureCluster(options: ClusterOptions): Promise<SecureCluster> {
  const secretsDir = makeTempDir("secrets");
  const certificates = new ClusterCertificates(secretsDir);
  const { ca, caFile, root } = certificates;
  const caKey = join(secretsDir, "ca-key.pem");
  writeFileSync(caKey, ca.key, { mode: 0o600 });
  const { kind = "kvorum" } = options;
  const flags: Record<string, string> = {
    ...(kind === "kvorum" ? { "ca-key-file": caKey } : {}),
    // One CA issues all certificates, so `status` would report the peer port without a limit.
    "peer-cert-allowed-hostname": "localhost",
    ...options.flags,
    ...certificates.memberFlags(root),
  };
  const cluster = await Cluster.create({ ...options, kind, flags });
  for (const member of cluster.members) {
    for (const [flag, value] of Object.entries(member.flags)) {
      member.flags[flag] = value.replaceAll("http:", "https:");
    }
  }
  return {
    cluster,
    secretsDir,
    ca,
    caFile,
    issue: (commonName) => ca.issueFiles(secretsDir, `user-${commonName}`, { commonName }),
    ctl: certificates.rootCtl(`https://${cluster.member(0).endpoint}`, ["--dial-timeout=25s"]),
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
