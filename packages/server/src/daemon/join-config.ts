/** Provides joining members with the settings and certificates they need from this member. */
import { createPublicKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import { dirname, resolve } from "node:path";
import { EtcdError, GrpcCode, type JoinRequest, Setting, SettingFile } from "@kvorum/proto";
import type { JoinConfig } from "../api/invitations.ts";
import { clientListenUrls, type Config } from "../config/config.ts";
import { JOINED_DIR } from "../config/joined-settings.ts";
import type { TlsSettings } from "../config/tls-settings.ts";
import type { Env } from "../env/env.ts";
import { readFile } from "../env/file-io.ts";
import { isSecureUrl } from "../lib/member-url.ts";
import type { IssueCredentials } from "../member/interfaces.ts";
import { getFingerprint } from "../tls/fingerprint.ts";
import type { SigningCa } from "../tls/signing-ca.ts";

const SECRET_BYTES = 16;

/** Rejects with `CertificateError` if the CA key is unusable. */
export async function createJoinConfig(config: Config, env: Env): Promise<JoinConfig> {
  const { clientTls, peerTls, shared } = config;
  const ca = await openSigningCa(config, env);
  const trustedCa = ca?.certificate ?? (await selfSignedCertificate(config, env));
  return {
    isOpen: clientTls.trustedCaFile === "" && peerTls.trustedCaFile === "",
    caCert: trustedCa,
    issue: credentialIssuer(clientTls, ca, trustedCa, env),
    neededFlags: ca === undefined ? fileFlags(config).map(([flag]) => flag) : [],
    settings: shared.map((setting) => Setting.create(setting)),
    files: async (request) =>
      // A joining member that has its own certificates sends no public key.
      ca === undefined || request.publicKey.length === 0
        ? []
        : createJoinFiles(request, ca, { config, env }),
  };
}

async function openSigningCa(
  { caKeyFile, dataDir, clientTls, peerTls }: Config,
  env: Env,
): Promise<SigningCa | undefined> {
  if (caKeyFile === "") return undefined;
  const { SigningCa } = await import("../tls/signing-ca.ts");
  const trustedCa = [clientTls, peerTls].map((side) => side.trustedCaFile);
  const isOwnCopy = dirname(resolve(caKeyFile)) === resolve(dataDir, JOINED_DIR);
  return SigningCa.open(caKeyFile, trustedCa, env, { isOwnCopy });
}

/** Returns the self-signed certificate that joining members must trust under `--auto-tls`, or an empty string. */
async function selfSignedCertificate(config: Config, { fs }: Env): Promise<string> {
  const isUsed = config.clientTls.isSelfSigned && clientListenUrls(config).some(isSecureUrl);
  if (!isUsed) return "";
  return Buffer.from(await readFile(fs, `${config.dataDir}/fixtures/client/cert.pem`)).toString();
}

/** If clients need a certificate, the join token carries one, and its private key is the token's secret. */
function credentialIssuer(
  { allowedHostnames, allowedNames, trustedCaFile }: TlsSettings,
  ca: SigningCa | undefined,
  trustedCa: string,
  { random }: Env,
): IssueCredentials {
  return async (notAfterMs) => {
    const fingerprint = trustedCa === "" ? "" : getFingerprint(new X509Certificate(trustedCa));
    if (ca === undefined || trustedCaFile === "") {
      const secret = random.bytes(SECRET_BYTES);
      return { secret, caFingerprint: fingerprint, certificate: new Uint8Array() };
    }
    const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const commonName = allowedNames[0] ?? "invitation";
    const hosts = allowedHostnames.slice(0, 1);
    const certificate = ca.sign({ publicKey, commonName, hosts, notAfterMs });
    return {
      secret: Buffer.from(privateKey.export({ format: "jwk" }).d ?? "", "base64url"),
      caFingerprint: fingerprint,
      certificate: new X509Certificate(certificate).raw,
    };
  };
}

/**
 * Returns this member's TLS file flags with their paths. They include the private key flags, whose files are specific
 * to each member.
 */
function fileFlags({ clientTls, peerTls }: Config): [flag: string, file: string][] {
  const all: [string, string][] = [
    ["cert-file", clientTls.certFile],
    ["key-file", clientTls.keyFile],
    ["trusted-ca-file", clientTls.trustedCaFile],
    ["client-crl-file", clientTls.crlFile],
    ["peer-cert-file", peerTls.certFile],
    ["peer-key-file", peerTls.keyFile],
    ["peer-trusted-ca-file", peerTls.trustedCaFile],
    ["peer-crl-file", peerTls.crlFile],
  ];
  return all.filter(([, file]) => file !== "");
}

async function createJoinFiles(
  { publicKey, hosts, name }: JoinRequest,
  ca: SigningCa,
  { config, env }: { readonly config: Config; readonly env: Env },
): Promise<SettingFile[]> {
  const certificate = ca.sign({
    publicKey: parseKey(publicKey),
    commonName: config.peerTls.allowedNames[0] ?? name,
    hosts: [...hosts, ...config.peerTls.allowedHostnames.slice(0, 1)],
  });
  const files = [SettingFile.create({ flag: "authority-key-file", content: ca.key })];
  for (const [flag, file] of fileFlags(config)) {
    if (flag.endsWith("key-file")) continue;
    const isJoinerCertificate = flag.endsWith("cert-file");
    const content = isJoinerCertificate
      ? certificate
      : Buffer.from(await readFile(env.fs, file)).toString("latin1");
    files.push(SettingFile.create({ flag, content }));
  }
  return files;
}

function parseKey(der: Uint8Array): KeyObject {
  try {
    return createPublicKey({ key: Buffer.from(der), format: "der", type: "spki" });
  } catch (cause) {
    throw new EtcdError(GrpcCode.InvalidArgument, "the joining member sent an invalid public key", {
      cause,
    });
  }
}
