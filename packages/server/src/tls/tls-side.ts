/** The client or peer TLS configuration: options for serving and for dialing members. */
import { constants, X509Certificate } from "node:crypto";
import { isIPv6 } from "node:net";
import {
  checkServerIdentity,
  type ConnectionOptions,
  createSecureContext,
  DEFAULT_CIPHERS,
  type SecureContextOptions,
  type TlsOptions,
} from "node:tls";
import type { TlsSettings } from "../config/tls-settings.ts";
import type { Clock, Env } from "../env/env.ts";
import type { Rejection, SecureClient, SecurePort } from "../rpc/tls.ts";
import { type CertificateUse, daysLeft } from "./certificate-dates.ts";
import type { CertificatePair, Certificates } from "./certificate-files.ts";
import { addressProblem, isAllowed } from "./certificate-names.ts";
import { RejectionLog } from "./rejection-log.ts";
import { RenewedCertificates } from "./renewed-certificates.ts";
import { type ChainLink, revocationProblem } from "./revocation.ts";

const NOT_ALLOWED = new Error("client certificate authentication failed");

/**
 * Node's default ciphers, minus RSA key exchange. Go excludes it too: it lacks forward secrecy, and
 * decrypting a client's random bytes costs as much as a signature.
 */
const USUAL_CIPHERS = `${DEFAULT_CIPHERS}:!kRSA`;

/** Without this option, a client could renegotiate and present a different certificate that is never checked. */
const ONE_HANDSHAKE = constants.SSL_OP_NO_RENEGOTIATION;

export interface CertificateLeft {
  readonly side: TlsSettings["side"];
  readonly use: CertificateUse;
  /** Whole days; negative once it has expired. */
  readonly daysLeft: number;
}

export class TlsSide implements SecurePort {
  readonly clock: Clock;
  readonly #settings: TlsSettings;
  readonly #certificates: RenewedCertificates;
  readonly #rejections: RejectionLog;
  readonly #revocationProblem: (certificate: ChainLink) => Error | undefined;
  /** Options for listeners. */
  readonly options: () => TlsOptions;
  /** Options for outgoing connections to members. */
  readonly dialOptions: () => ConnectionOptions;
  readonly refusal: SecurePort["refusal"];

  private constructor(
    settings: TlsSettings,
    certificates: RenewedCertificates,
    env: Pick<Env, "clock" | "log">,
  ) {
    this.clock = env.clock;
    this.#settings = settings;
    this.#certificates = certificates;
    this.#rejections = new RejectionLog(`rejected connection on ${settings.side} endpoint`, env);
    const latest = certificates.derive(({ revoked, authorities }) => ({ revoked, authorities }));
    this.#revocationProblem = (certificate) => {
      const { revoked, authorities } = latest();
      return revocationProblem(certificate, revoked, authorities);
    };
    this.options = certificates.derive((latest) => this.#serve(latest));
    this.dialOptions = certificates.derive((latest) => this.#dial(latest));
    if (this.#asksForCertificate) this.refusal = (client) => this.#refuse(client);
  }

  /** Rejects with `CertificateError` if the files in `settings` are unusable. */
  static async open(
    settings: TlsSettings,
    env: Pick<Env, "clock" | "fs" | "log">,
  ): Promise<TlsSide> {
    const certificates = await RenewedCertificates.open(settings, env);
    const { side, certFile, trustedCaFile } = settings;
    env.log.info(`starting with ${side} TLS`, { cert: certFile, "trusted-ca": trustedCaFile });
    return new TlsSide(settings, certificates, env);
  }

  onRejected(rejection: Rejection): void {
    this.#rejections.add(rejection);
  }

  /** Returns the days until expiry for each certificate in use. */
  certificatesLeft(): CertificateLeft[] {
    const { side } = this.#settings;
    const nowMs = this.clock.wallMs();
    return this.#certificates.dates.map((dates) => {
      return { side, use: dates.use, daysLeft: daysLeft(dates, nowMs) };
    });
  }

  close(): void {
    this.#certificates.close();
  }

  get #asksForCertificate(): boolean {
    return this.#settings.trustedCaFile !== "";
  }

  #context(pair: CertificatePair | undefined, { ca }: Certificates): SecureContextOptions {
    const { ciphers, minVersion, maxVersion } = this.#settings;
    // Go trusts every certificate in the file, even an intermediate CA. By default, Node trusts only roots.
    const trust = { ca, allowPartialTrustChain: true, secureOptions: ONE_HANDSHAKE };
    return { ...pair, ...trust, minVersion, maxVersion, ciphers: ciphers || USUAL_CIPHERS };
  }

  #serve(latest: Certificates): TlsOptions {
    return {
      ...this.#context(latest.served, latest),
      requestCert: this.#asksForCertificate,
      rejectUnauthorized: true,
      // A resumed session would skip the checks on the certificate's validity period and its intermediates.
      ...(this.#asksForCertificate && {
        secureOptions: ONE_HANDSHAKE | constants.SSL_OP_NO_TICKET,
      }),
    };
  }

  #dial(latest: Certificates): ConnectionOptions {
    return {
      secureContext: createSecureContext(this.#context(latest.dialled, latest)),
      // A member's self-signed certificate has no CA to verify it against.
      rejectUnauthorized: !this.#settings.isSelfMade,
      checkServerIdentity: (host, certificate) => {
        const parsed = new X509Certificate(certificate.raw);
        if (!isAllowed(parsed, this.#settings)) return NOT_ALLOWED;
        // `checkServerIdentity` rejects every IPv6 address in some releases of Node.js, such as 22.23.
        const isListed = isIPv6(host) && !host.includes("%") && parsed.checkIP(host) !== undefined;
        return (
          this.#revocationProblem(certificate) ??
          (isListed ? undefined : checkServerIdentity(host, certificate))
        );
      },
    };
  }

  /** Checks a client whose certificate is signed by a trusted CA. Returns the reason to reject it, if any. */
  async #refuse({ certificate, host }: SecureClient): Promise<Error | undefined> {
    if (certificate === undefined) return NOT_ALLOWED;
    const revocation = this.#revocationProblem(certificate);
    if (revocation !== undefined) return revocation;
    if (!isAllowed(certificate, this.#settings)) return NOT_ALLOWED;
    if (!this.#settings.checksAddress || host === undefined) return undefined;
    return addressProblem(certificate, host);
  }
}
