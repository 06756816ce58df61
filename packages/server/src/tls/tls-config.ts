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
import type { HandshakeRejection, SecureClient, TlsListenerConfig } from "../rpc/tls.ts";
import { type CertificateUse, daysLeft } from "./certificate-dates.ts";
import type { CertificatePair, Certificates } from "./certificate-files.ts";
import { checkAddress, isAllowed } from "./certificate-names.ts";
import { RejectionLog } from "./rejection-log.ts";
import { CertificateReloader } from "./certificate-reloader.ts";
import { type ChainLink, checkRevocation } from "./revocation.ts";

const NOT_ALLOWED = new Error("client certificate authentication failed");

/**
 * Node's default ciphers, minus RSA key exchange. Go excludes it too: it lacks forward secrecy, and
 * decrypting a client's random bytes costs as much as a signature.
 */
const SAFE_CIPHERS = `${DEFAULT_CIPHERS}:!kRSA`;

/** Without this option, a client could renegotiate and present a different certificate that is never checked. */
const NO_RENEGOTIATION = constants.SSL_OP_NO_RENEGOTIATION;

export interface CertificateExpiry {
  readonly side: TlsSettings["side"];
  readonly use: CertificateUse;
  /** Whole days; negative once it has expired. */
  readonly daysLeft: number;
}

export class TlsConfig implements TlsListenerConfig {
  readonly clock: Clock;
  readonly #settings: TlsSettings;
  readonly #certificates: CertificateReloader;
  readonly #rejections: RejectionLog;
  readonly #checkRevocation: (certificate: ChainLink) => Error | undefined;
  readonly options: () => TlsOptions;
  /** Options for outgoing connections to members. */
  readonly dialOptions: () => ConnectionOptions;
  readonly checkClient: TlsListenerConfig["checkClient"];

  private constructor(
    settings: TlsSettings,
    certificates: CertificateReloader,
    env: Pick<Env, "clock" | "log">,
  ) {
    this.clock = env.clock;
    this.#settings = settings;
    this.#certificates = certificates;
    this.#rejections = new RejectionLog(`rejected connection on ${settings.side} endpoint`, env);
    const latest = certificates.derive(({ revoked, caCertificates }) => ({
      revoked,
      authorities: caCertificates,
    }));
    this.#checkRevocation = (certificate) => {
      const { revoked, authorities } = latest();
      return checkRevocation(certificate, revoked, authorities);
    };
    this.options = certificates.derive((latest) => this.#buildServerOptions(latest));
    this.dialOptions = certificates.derive((latest) => this.#buildDialOptions(latest));
    if (this.#requiresClientCertificate) this.checkClient = (client) => this.#verifyClient(client);
  }

  /** Rejects with `CertificateError` if the files in `settings` are unusable. */
  static async open(
    settings: TlsSettings,
    env: Pick<Env, "clock" | "fs" | "log">,
  ): Promise<TlsConfig> {
    const certificates = await CertificateReloader.open(settings, env);
    const { side, certFile, trustedCaFile } = settings;
    env.log.info(`starting with ${side} TLS`, { cert: certFile, "trusted-ca": trustedCaFile });
    return new TlsConfig(settings, certificates, env);
  }

  onRejected(rejection: HandshakeRejection): void {
    this.#rejections.add(rejection);
  }

  certificateExpiries(): CertificateExpiry[] {
    const { side } = this.#settings;
    const nowMs = this.clock.wallMs();
    return this.#certificates.dates.map((dates) => {
      return { side, use: dates.use, daysLeft: daysLeft(dates, nowMs) };
    });
  }

  close(): void {
    this.#certificates.close();
  }

  get #requiresClientCertificate(): boolean {
    return this.#settings.trustedCaFile !== "";
  }

  #buildContextOptions(
    pair: CertificatePair | undefined,
    { ca }: Certificates,
  ): SecureContextOptions {
    const { ciphers, minVersion, maxVersion } = this.#settings;
    // Go trusts every certificate in the file, even an intermediate CA. By default, Node trusts only roots.
    const trust = { ca, allowPartialTrustChain: true, secureOptions: NO_RENEGOTIATION };
    return { ...pair, ...trust, minVersion, maxVersion, ciphers: ciphers || SAFE_CIPHERS };
  }

  #buildServerOptions(latest: Certificates): TlsOptions {
    return {
      ...this.#buildContextOptions(latest.serverPair, latest),
      requestCert: this.#requiresClientCertificate,
      rejectUnauthorized: true,
      // A resumed session would skip the checks on the certificate's validity period and its intermediates.
      ...(this.#requiresClientCertificate && {
        secureOptions: NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
      }),
    };
  }

  #buildDialOptions(latest: Certificates): ConnectionOptions {
    return {
      secureContext: createSecureContext(this.#buildContextOptions(latest.dialPair, latest)),
      // A member's self-signed certificate has no CA to verify it against.
      rejectUnauthorized: !this.#settings.isSelfSigned,
      checkServerIdentity: (host, certificate) => {
        const parsed = new X509Certificate(certificate.raw);
        if (!isAllowed(parsed, this.#settings)) return NOT_ALLOWED;
        // `checkServerIdentity` rejects every IPv6 address in some releases of Node.js, such as 22.23.
        const isListed = isIPv6(host) && !host.includes("%") && parsed.checkIP(host) !== undefined;
        return (
          this.#checkRevocation(certificate) ??
          (isListed ? undefined : checkServerIdentity(host, certificate))
        );
      },
    };
  }

  /** Checks a client whose certificate is signed by a trusted CA. Returns the reason to reject it, if any. */
  async #verifyClient({ certificate, host }: SecureClient): Promise<Error | undefined> {
    if (certificate === undefined) return NOT_ALLOWED;
    const revocation = this.#checkRevocation(certificate);
    if (revocation !== undefined) return revocation;
    if (!isAllowed(certificate, this.#settings)) return NOT_ALLOWED;
    if (!this.#settings.checksAddress || host === undefined) return undefined;
    return checkAddress(certificate, host);
  }
}
