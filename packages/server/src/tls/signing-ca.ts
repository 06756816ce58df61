/** A CA whose private key this process holds. The X.509 library is loaded when the first certificate is signed. */
import { type KeyObject, X509Certificate } from "node:crypto";
import type { Env } from "../env/env.ts";
import { formatTimestamp, parseOpensslTime } from "../env/timestamp.ts";
import type { CertificateFields } from "./certificate.ts";
import { CertificateError } from "./certificate-error.ts";
import {
  createKeyPair,
  describeKey,
  getSignatureScheme,
  SUPPORTED_KEY_TYPES,
} from "./key-types.ts";

const SERIAL_BYTES = 16;
/** Certificates are backdated, because they are used immediately and clocks may be skewed. */
export const BACKDATE_MS: number = 60 * 60 * 1000;
/** The version field of a version 3 certificate, which ends within its first bytes. */
const VERSION_3 = Buffer.from("a003020102", "hex");
const VERSION_END = 16;

type CaEnv = Pick<Env, "clock" | "random">;

export interface SigningRequest {
  readonly publicKey: KeyObject;
  readonly commonName: string;
  readonly hosts: readonly string[];
  readonly uris?: readonly string[];
  readonly usages: readonly ("server" | "client")[];
  /** Capped at the expiry of the CA certificate, which is also the default. */
  readonly notAfterMs?: number;
}

function describeCa({ subject }: X509Certificate): string {
  return `the CA certificate ${JSON.stringify((subject ?? "").replaceAll("\n", ", "))}`;
}

/** A version 1 root has no extensions that could mark it as a CA, but OpenSSL and Go accept it as one. */
function isVersion1Root(certificate: X509Certificate): boolean {
  const isVersion3 = certificate.raw.subarray(0, VERSION_END).includes(VERSION_3);
  return !isVersion3 && certificate.checkIssued(certificate);
}

function findProblem(certificate: X509Certificate, key: KeyObject): string | undefined {
  if (key.type !== "private" || !certificate.checkPrivateKey(key)) {
    return "the private key belongs to another certificate";
  }
  // `ca` is also false if the key usage lacks keyCertSign.
  if (!certificate.ca && !isVersion1Root(certificate)) {
    return "it is not a CA, or its key usage lacks keyCertSign; use one with CA:TRUE and keyCertSign";
  }
  const unsupported = [key, certificate.publicKey].find((one) => !getSignatureScheme(one));
  if (unsupported === undefined) return undefined;
  return `its key type (${describeKey(unsupported)}) is not supported; use ${SUPPORTED_KEY_TYPES}`;
}

export class SigningCa {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
  readonly #env: CaEnv;

  /** Throws `CertificateError` if this CA can never sign. Its dates are checked when it signs. */
  constructor(certificate: X509Certificate, key: KeyObject, env: CaEnv) {
    const problem = findProblem(certificate, key);
    if (problem !== undefined) {
      throw new CertificateError(`${describeCa(certificate)} cannot sign: ${problem}`);
    }
    this.certificate = certificate;
    this.key = key;
    this.#env = env;
  }

  /** Creates a P-256 root without a path length limit, so that it can cross-sign its successor. */
  static async generate(
    options: { readonly commonName: string; readonly validityMs: number },
    env: CaEnv,
  ): Promise<SigningCa> {
    const { createCertificate, createIdentity, createName } = await import("./certificate.ts");
    const { publicKey, privateKey } = await createKeyPair();
    const identity = createIdentity(createName("CN", options.commonName), publicKey);
    const nowMs = env.clock.wallMs();
    const pem = createCertificate(
      {
        serial: env.random.bytes(SERIAL_BYTES),
        issuer: identity,
        subject: identity,
        notBeforeMs: nowMs - BACKDATE_MS,
        notAfterMs: nowMs + options.validityMs,
        hosts: [],
        usages: [],
        isCa: true,
      },
      privateKey,
    );
    return new SigningCa(new X509Certificate(pem), privateKey, env);
  }

  /** Returns a certificate in PEM. Rejects with `CertificateError` if the CA has expired or a name is invalid. */
  async sign(request: SigningRequest): Promise<string> {
    const { createIdentity, createName } = await import("./certificate.ts");
    const { publicKey, commonName, hosts, uris = [], usages, notAfterMs = Infinity } = request;
    this.checkValidity();
    const subject = createIdentity(createName("CN", commonName), publicKey);
    return this.#issue({ subject, hosts, uris, usages, notAfterMs, isCa: false });
  }

  /**
   * Returns a certificate in PEM that makes `newCa` an intermediate of this CA, for peers that trust only this one.
   * Returns undefined if this CA has expired, or if its path length allows no intermediate.
   */
  async crossSign(newCa: X509Certificate): Promise<string | undefined> {
    const { readIdentity, readPathLength } = await import("./certificate.ts");
    if (this.#hasExpired() || readPathLength(this.certificate) === 0) return undefined;
    const subject = readIdentity(newCa);
    const notAfterMs = parseOpensslTime(newCa.validTo);
    return this.#issue({ subject, hosts: [], usages: [], notAfterMs, isCa: true });
  }

  /** Throws `CertificateError` if the CA has expired. */
  checkValidity(): void {
    if (this.#hasExpired()) {
      const expiry = formatTimestamp(parseOpensslTime(this.certificate.validTo));
      throw new CertificateError(
        `${describeCa(this.certificate)} expired at ${expiry}: renew or replace the CA`,
      );
    }
  }

  #hasExpired(): boolean {
    return this.#env.clock.wallMs() >= parseOpensslTime(this.certificate.validTo);
  }

  async #issue(
    fields: Omit<CertificateFields, "serial" | "issuer" | "notBeforeMs">,
  ): Promise<string> {
    const { createCertificate, readIdentity } = await import("./certificate.ts");
    const { clock, random } = this.#env;
    return createCertificate(
      {
        ...fields,
        serial: random.bytes(SERIAL_BYTES),
        issuer: readIdentity(this.certificate),
        notBeforeMs: clock.wallMs() - BACKDATE_MS,
        notAfterMs: Math.min(fields.notAfterMs, parseOpensslTime(this.certificate.validTo)),
      },
      this.key,
    );
  }
}
