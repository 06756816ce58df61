/** Signs a client certificate with the CA key in a signer's data directory, for an operator who cannot connect. */
import type { Env } from "../env/env.ts";
import { type ClientSubject, type IssuedClientCertificate, signClient } from "../pki/issuer.ts";
import { readKeystore } from "../pki/keystore.ts";
import { ManagedFiles, type Side, sideFileName } from "../pki/managed-files.ts";

export interface IssueOptions extends ClientSubject {
  readonly dataDir: string;
}

/** Only reads the directory, so the member may be running. */
export async function issueFromDataDir(
  { dataDir, ...subject }: IssueOptions,
  env: Pick<Env, "clock" | "fs" | "random">,
): Promise<IssuedClientCertificate> {
  const files = new ManagedFiles(env.fs, dataDir);
  const existing = async (name: string): Promise<string> =>
    (await files.read(name)) === "" ? "" : files.path(name);
  const findPaths = async (side: Side) => ({
    certFile: await existing(sideFileName(side, "cert-file")),
    keyFile: "",
    dialCertFile: "",
    trustedCaFile: await existing(sideFileName(side, "trusted-ca-file")),
  });
  const paths = { client: await findPaths("client"), peer: await findPaths("peer") };
  const keystore = await readKeystore({ paths, caKeyFiles: [], files }, env);
  const ca = keystore.signingCa("client");
  if (ca !== undefined) return signClient(ca, subject, { ...env, trusted: keystore.clientTrust });
  if (paths.client.certFile + paths.peer.certFile === "") {
    throw new Error(
      `${dataDir} is not the data directory of a member that kvorum init or an invitation created: correct the path`,
    );
  }
  const signers = [...new Set(keystore.state.holders.map(({ name }) => name))];
  const hint = signers.length > 0 ? ` (${signers.join(", ")})` : "";
  throw new Error(
    keystore.keyError ??
      `${dataDir} holds no key of the cluster's CA: use the data directory of a signer${hint}`,
  );
}
