/**
 * The steps of `kvorumctl cluster tls` on a member's host. Write access to the data directory is their authority, because
 * a plaintext port authenticates nobody. No request or result contains a private key.
 */
import { isUnspecifiedHost, type TlsMode } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { FlagSet } from "../../config/flags/flag-set.ts";
import { FLAGS } from "../../config/flags/flags.ts";
import { JOINED_DIR } from "../../config/joined-settings.ts";
import {
  type OwnCertificateFiles,
  parseTlsMode,
  TLS_MODE_FILE,
  type TlsModeRecord,
} from "../../config/tls-mode.ts";
import { replaceFile, tryStat } from "../../base/env/file-io.ts";
import { findLoopbackAddress } from "../../base/env/free-ports.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import { getCertificateDates, getValidityError } from "../../transport/tls/certificate-dates.ts";
import { readChain, readCertificates } from "../../transport/tls/certificate-files.ts";
import { isValidFor } from "../../transport/tls/certificate-names.ts";
import { generateCa } from "../pki/bootstrap.ts";
import {
  findIssuer,
  formatCertificates,
  formatKeys,
  parseCertificates,
  parseKeys,
} from "../pki/certificates.ts";
import { readRequestedKey, requireSigningCa, signClient, signMember } from "../pki/issuer.ts";
import { readManagedKeystore } from "../pki/keystore.ts";
import { CA_KEY_FILE, ManagedFiles, sideFileName, SIDES } from "../pki/managed-files.ts";
import { choosePurposeForm } from "../pki/purpose-form.ts";
import { createCertificateRequest } from "../../transport/tls/certificate-request.ts";
import { urlHosts } from "../move/moved-urls.ts";
import { readMemberList } from "../move/read-member-list.ts";
import type { RescueDeps } from "../../store/state/opened-directory.ts";

/** Holds the key between `request` and `install`. */
const PENDING_KEY_FILE = "pending-key.pem";
const WRONG_HOST_REMEDY = "reach each member's own host, as with -- ssh {host} sudo kvorumctl";

export interface HostReport {
  /** Undefined in the mode `off`. */
  readonly record: TlsModeRecord | undefined;
  readonly isSigner: boolean;
  /** The CAs in the managed files, in PEM. */
  readonly trustedCas: string;
}

export interface MemberRequest {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly urls: readonly string[];
  /** In base64. */
  readonly csr: string;
}

/** Everything is in PEM. */
export interface SignedCertificates {
  readonly trustedCas: string;
  /** In the order of the requests. */
  readonly members: readonly string[];
  readonly admin: string;
}

const dialableHosts = (urls: readonly string[]): string[] =>
  urlHosts(urls).filter((host) => host !== "" && !isUnspecifiedHost(host));

const SERVER_AND_CLIENT_AUTH = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"];

/** Verifies the operator's files before a member is told to start with them. The error's message is for the operator. */
async function checkOwnCertificates(
  {
    "cert-file": certFile,
    "key-file": keyFile,
    "trusted-ca-file": trustedCaFile,
  }: OwnCertificateFiles,
  hosts: readonly string[],
  { fs, clock }: Pick<Env, "fs" | "clock">,
): Promise<void> {
  const { serverPair, ca } = await readCertificates(fs, { certFile, keyFile, trustedCaFile });
  const chain = readChain(serverPair?.cert);
  const leaf = chain[0]!;
  const missing = hosts.filter((host) => !isValidFor(leaf, host));
  const usages = (leaf.keyUsage as string[] | undefined) ?? SERVER_AND_CLIENT_AUTH;
  const problem = [
    getValidityError(getCertificateDates("server", certFile, chain), clock.wallMs()),
    findIssuer(chain, readChain(ca)) === undefined &&
      `no CA in ${trustedCaFile} has issued ${certFile}`,
    missing.length > 0 && `${certFile} is not valid for ${missing.join(", ")}`,
    !SERVER_AND_CLIENT_AUTH.every((usage) => usages.includes(usage)) &&
      `${certFile} does not allow both server and client authentication`,
  ].find((text) => typeof text === "string");
  if (problem !== undefined) throw new ValueError(`${problem}: reissue the certificate`);
}

/** Every step can be repeated, and rejects with an error whose message is for the operator. */
export class TlsHost {
  readonly #deps: RescueDeps;
  readonly #env: Env;
  readonly #dataDir: string;
  readonly #files: ManagedFiles;

  constructor(deps: RescueDeps, dataDir: string) {
    this.#deps = deps;
    this.#env = deps.env;
    this.#dataDir = dataDir;
    this.#files = new ManagedFiles(deps.env.fs, dataDir);
  }

  /** Confirms what the caller has learned over the network, and checks the operator's files. IDs are hexadecimal. */
  async inspect(expected: {
    readonly id: string;
    readonly memberIds: readonly string[];
    readonly files?: OwnCertificateFiles | undefined;
  }): Promise<HostReport> {
    const dataDir = this.#dataDir;
    if ((await tryStat(this.#env.fs, dataDir)) === undefined) {
      throw new ValueError(`this host has no ${dataDir}: ${WRONG_HOST_REMEDY}`);
    }
    const location = { dataDir, walDir: `${dataDir}/member/wal` };
    const { localId, members } = await readMemberList(this.#deps, location);
    const self = members.find(({ id }) => id === localId);
    if (self === undefined || localId !== expected.id) {
      throw new ValueError(
        `${dataDir} on this host belongs to member ${localId}, not ${expected.id}: ${WRONG_HOST_REMEDY}`,
      );
    }
    if (
      new Set(members.map(({ id }) => id)).symmetricDifference(new Set(expected.memberIds)).size > 0
    ) {
      throw new ValueError(
        "this member lists other members than the endpoint: check the member list",
      );
    }
    if (expected.files !== undefined) {
      const hosts = dialableHosts([...self.peerURLs, ...self.clientURLs]);
      await checkOwnCertificates(expected.files, hosts, this.#env);
    }
    const { isSigner, trusted } = await readManagedKeystore(dataDir, this.#env);
    const text = await this.#files.read(TLS_MODE_FILE);
    const record = text === "" ? undefined : parseTlsMode(text, this.#files.path(TLS_MODE_FILE));
    return { record, isSigner, trustedCas: formatCertificates(trusted) };
  }

  async request({ name }: { readonly name: string }): Promise<{ readonly csr: string }> {
    const { privateKey, csr } = await createCertificateRequest(name);
    await this.#files.update({ [PENDING_KEY_FILE]: privateKey });
    return { csr: Buffer.from(csr).toString("base64") };
  }

  /** Creates the CA, unless this host holds one. */
  async sign(requests: {
    readonly members: readonly MemberRequest[];
    readonly admin: { readonly user: string; readonly csr: string };
  }): Promise<SignedCertificates> {
    const env = this.#env;
    if (!(await readManagedKeystore(this.#dataDir, env)).isSigner) await this.#createCa();
    const keystore = await readManagedKeystore(this.#dataDir, env);
    const ca = requireSigningCa(keystore, "peer");
    const form = choosePurposeForm(keystore);
    // A signer with a shorter lifetime renews the certificates as soon as it reaches the members.
    const notAfterMs = env.clock.wallMs() + new FlagSet(FLAGS).get("member-cert-ttl", "duration");
    const loopback = [await findLoopbackAddress(), "localhost"];
    const members = await Promise.all(
      requests.members.map(async ({ id, name: commonName, urls, csr }) => {
        const hosts = [...new Set([...dialableHosts(urls), ...loopback])];
        const publicKey = await readRequestedKey(Buffer.from(csr, "base64"));
        const subject = { memberId: BigInt(`0x${id}`), commonName, hosts, publicKey };
        return signMember(ca, { ...subject, notAfterMs, form }, keystore.rotation);
      }),
    );
    const { user, csr } = requests.admin;
    const { certificate: admin, trustedCas } = await signClient(
      ca,
      { user, csr: Buffer.from(csr, "base64"), ttlSeconds: 0 },
      { clock: env.clock, trusted: keystore.trusted, form },
    );
    return { trustedCas, members, admin };
  }

  async install(issued: {
    readonly certificate: string;
    readonly trustedCas: string;
  }): Promise<null> {
    const pem = await this.#files.read(PENDING_KEY_FILE);
    const [[key], [leaf]] = [parseKeys(pem), parseCertificates(issued.certificate)];
    if (key === undefined || leaf?.checkPrivateKey(key) !== true) {
      throw new ValueError("another run has replaced this member's key: run the command again");
    }
    const update: Record<string, string> = { [PENDING_KEY_FILE]: "" };
    for (const side of SIDES) {
      update[sideFileName(side, "cert-file")] = issued.certificate;
      update[sideFileName(side, "key-file")] = pem;
      update[sideFileName(side, "trusted-ca-file")] = issued.trustedCas;
    }
    await this.#files.update(update);
    return null;
  }

  /** Bypasses the journal of the managed files, which a running member may be using. */
  async record(record: Pick<TlsModeRecord, "files"> & { readonly mode: TlsMode }): Promise<null> {
    const { fs } = this.#env;
    const directory = `${this.#dataDir}/${JOINED_DIR}`;
    await createPrivateDirectory(fs, directory);
    if (record.mode === "off") {
      await fs.remove(this.#files.path(TLS_MODE_FILE));
      await fs.syncDirectory(directory);
    } else {
      const text = `${JSON.stringify(record, undefined, 2)}\n`;
      await replaceFile(fs, directory, TLS_MODE_FILE, Buffer.from(text));
    }
    return null;
  }

  async #createCa(): Promise<void> {
    const { key, certificate } = await generateCa(this.#env);
    const update: Record<string, string> = { [CA_KEY_FILE]: formatKeys([key]) };
    for (const side of SIDES)
      update[sideFileName(side, "trusted-ca-file")] = certificate.toString();
    await this.#files.update(update);
  }
}
