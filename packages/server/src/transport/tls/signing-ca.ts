/** A CA whose private key this process holds. The X.509 library is loaded when the first certificate is signed. */
import { type KeyObject, X509Certificate } from "node:crypto";
import type { Env } from "../../base/env/env.ts";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { describeCa, findAncestors, hasNameConstraints } from "./ca-chain.ts";
import type { CertificateFields } from "./certificate.ts";
import { CertificateError } from "./certificate-error.ts";
import { describeKey, getSignatureScheme, SUPPORTED_KEY_TYPES } from "./key-types.ts";
import type { ConstrainedNames } from "./name-constraints.ts";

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
  readonly directoryNames?: readonly string[];
  readonly usages: readonly ("server" | "client")[];
  /** Capped at the expiry of the CA certificate, which is also the default. */
  readonly notAfterMs?: number;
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
  /** The CAs whose name constraints apply to the certificates of this one. */
  readonly #constraining: readonly X509Certificate[];

  /**
   * Throws `CertificateError` if this CA can never sign. Its dates are checked when it signs. `pool` holds the CAs above
   * it, and its cross certificates.
   */
  constructor(
    certificate: X509Certificate,
    key: KeyObject,
    env: CaEnv,
    pool: readonly X509Certificate[] = [],
  ) {
    const problem = findProblem(certificate, key);
    if (problem !== undefined) {
      throw new CertificateError(`${describeCa(certificate)} cannot sign: ${problem}`);
    }
    this.certificate = certificate;
    this.key = key;
    this.#env = env;
    const crossSigned = pool.filter(({ publicKey }) => publicKey.equals(certificate.publicKey));
    const above = pool.some(hasNameConstraints)
      ? [certificate, ...crossSigned].flatMap((ca) => findAncestors(ca, pool))
      : [];
    this.#constraining = [certificate, ...above].filter(hasNameConstraints);
  }

  get isConstrained(): boolean {
    return this.#constraining.length > 0;
  }

  /** Returns why the name constraints forbid a certificate with these names, or undefined if they do not. */
  async findViolation(names: ConstrainedNames): Promise<string | undefined> {
    if (!this.isConstrained) return undefined;
    return (await import("./name-constraints.ts")).findConstraintViolation(
      this.#constraining,
      names,
    );
  }

  /** Creates a P-256 root without a path length limit, so that it can cross-sign its successor. */
  static async generate(
    options: { readonly commonName: string; readonly validityMs: number },
    env: CaEnv,
  ): Promise<SigningCa> {
    const { createName, createSelfSigned } = await import("./certificate.ts");
    const nowMs = env.clock.wallMs();
    const { pem, privateKey } = await createSelfSigned(createName("CN", options.commonName), {
      serial: env.random.bytes(SERIAL_BYTES),
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: nowMs + options.validityMs,
      hosts: [],
      usages: [],
    });
    return new SigningCa(new X509Certificate(pem), privateKey, env);
  }

  /** Returns a certificate in PEM. Rejects with `CertificateError` if the CA has expired or a name is invalid or forbidden. */
  async sign(request: SigningRequest): Promise<string> {
    const { createIdentity, createName } = await import("./certificate.ts");
    const { publicKey, commonName, hosts, notAfterMs = Infinity } = request;
    this.checkValidity();
    const violation = await this.findViolation({ hosts, commonName });
    if (violation !== undefined) throw new CertificateError(violation);
    const subject = createIdentity(createName("CN", commonName), publicKey);
    return this.#issue({ ...request, subject, notAfterMs, isCa: false });
  }

  /**
   * Returns a certificate in PEM that makes `newCa` an intermediate of this CA, for peers that trust only this one.
   * Returns undefined if this CA has expired, or if its path length allows no intermediate.
   */
  async crossSign(newCa: X509Certificate): Promise<string | undefined> {
    const { readIdentity, readPathLength } = await import("./certificate.ts");
    if (this.#hasExpired() || readPathLength(this.certificate) === 0) return undefined;
    const subject = readIdentity(newCa);
    const notAfterMs = newCa.validToDate.getTime();
    return this.#issue({ subject, hosts: [], usages: [], notAfterMs, isCa: true });
  }

  /** Throws `CertificateError` if the CA has expired. */
  checkValidity(): void {
    if (this.#hasExpired()) {
      const expiry = formatTimestamp(this.certificate.validToDate.getTime());
      throw new CertificateError(
        `${describeCa(this.certificate)} expired at ${expiry}: renew or replace the CA`,
      );
    }
  }

  #hasExpired(): boolean {
    return this.#env.clock.wallMs() >= this.certificate.validToDate.getTime();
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
        notAfterMs: Math.min(fields.notAfterMs, this.certificate.validToDate.getTime()),
      },
      this.key,
    );
  }
}
