/** A CA whose private key this member holds, so that it can sign the certificates of joining members. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import type { Env } from "../env/env.ts";
import { sharedPermissions } from "../env/private-directory.ts";
import { parseOpensslTime } from "../env/timestamp.ts";
import { createCertificate } from "./certificate.ts";
import { CertificateError } from "./certificate-error.ts";
import { readContents } from "./certificate-files.ts";
import { contextTag, encode, readElement, readElements } from "./der.ts";

const SERIAL_BYTES = 16;
const OTHERS_MODE_BITS = 0o007;
/** Certificates are backdated, because they are used immediately and clocks may be skewed. */
const BACKDATE_MS = 60 * 60 * 1000;

export interface SigningRequest {
  readonly publicKey: KeyObject;
  readonly commonName: string;
  readonly hosts: readonly string[];
  /** Defaults to the expiry of the CA certificate. */
  readonly notAfterMs?: number;
}

export class SigningCa {
  readonly #certificate: X509Certificate;
  readonly #key: KeyObject;
  readonly #env: Pick<Env, "clock" | "random">;

  private constructor(
    certificate: X509Certificate,
    key: KeyObject,
    env: Pick<Env, "clock" | "random">,
  ) {
    this.#certificate = certificate;
    this.#key = key;
    this.#env = env;
  }

  /**
   * Reads the key and finds its certificate in the trusted CA files. Rejects with `CertificateError`.
   * `isOwnCopy` is true for the key that the member stored when it joined.
   */
  static async open(
    keyFile: string,
    trustedCaFiles: readonly string[],
    env: Pick<Env, "clock" | "fs" | "log" | "random">,
    { isOwnCopy = false }: { readonly isOwnCopy?: boolean } = {},
  ): Promise<SigningCa> {
    const key = await readKey(keyFile, env);
    await checkPermissions(keyFile, isOwnCopy, env);
    for (const trustedCaFile of trustedCaFiles) {
      const { trustedCaFile: pem } = await readContents(env.fs, { ...NO_FILES, trustedCaFile });
      const certificates = pem?.toString().match(CERTIFICATE) ?? [];
      const match = certificates
        .map((text) => new X509Certificate(text))
        .find((certificate) => certificate.checkPrivateKey(key));
      if (match !== undefined) return new SigningCa(match, key, env);
    }
    throw new CertificateError(
      `${keyFile} is not the key of a CA in --trusted-ca-file or --peer-trusted-ca-file`,
    );
  }

  /** The CA certificate in PEM. */
  get certificate(): string {
    return this.#certificate.toString();
  }

  /** The CA private key in PEM. */
  get key(): string {
    return this.#key.export({ type: "pkcs8", format: "pem" }).toString();
  }

  /** Signs a certificate for both server and client authentication, and returns it in PEM. */
  sign({ publicKey, commonName, hosts, notAfterMs }: SigningRequest): string {
    const { clock, random } = this.#env;
    const caNotAfterMs = parseOpensslTime(this.#certificate.validTo);
    return createCertificate(
      {
        serial: random.bytes(SERIAL_BYTES),
        issuer: getEncodedSubject(this.#certificate),
        subject: { commonName },
        notBeforeMs: clock.wallMs() - BACKDATE_MS,
        notAfterMs: Math.min(notAfterMs ?? Infinity, caNotAfterMs),
        publicKey,
        hosts,
        usages: ["server", "client"],
        isCa: false,
      },
      this.#key,
    );
  }
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
const NO_FILES = {
  certFile: "",
  keyFile: "",
  dialCertFile: "",
  dialKeyFile: "",
  crlFile: "",
};

/**
 * Rejects an operator-supplied key that is accessible to all users. Other permissive modes only log a warning, because
 * Kubernetes' `fsGroup` grants group access to every secret, and the member's own copy inherits the mode of its volume.
 */
async function checkPermissions(
  keyFile: string,
  isOwnCopy: boolean,
  { fs, log }: Pick<Env, "fs" | "log">,
): Promise<void> {
  const shared = sharedPermissions(await fs.stat(keyFile));
  if (shared === 0) return;
  const problem = `other users can read the CA key ${keyFile}: run chmod 600 ${keyFile}`;
  if ((shared & OTHERS_MODE_BITS) !== 0 && !isOwnCopy) {
    throw new CertificateError(`${problem} (for a Kubernetes secret, set defaultMode: 0400)`);
  }
  log.warn("check file permission", { error: problem });
}

async function readKey(keyFile: string, { fs }: Pick<Env, "fs">): Promise<KeyObject> {
  const contents = await readContents(fs, { ...NO_FILES, trustedCaFile: "", keyFile });
  try {
    return createPrivateKey(contents.keyFile ?? "");
  } catch (cause) {
    throw new CertificateError(
      `${keyFile} does not contain an unencrypted private key in PEM format`,
      {
        cause,
      },
    );
  }
}

/** Returns the subject exactly as encoded, because the issuer of a signed certificate must match it byte for byte. */
function getEncodedSubject({ raw }: X509Certificate): Buffer {
  const fields = readElements(readElement(readElement(raw, 0).content, 0).content);
  // version?, serial, signature, issuer, validity, subject
  const subject = fields[fields[0]?.tag === contextTag(0, true) ? 5 : 4];
  if (subject === undefined) throw new CertificateError("the CA certificate has no subject");
  return encode(subject.tag, subject.content);
}
