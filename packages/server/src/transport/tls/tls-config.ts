/** The client or peer TLS configuration: options for serving and for dialing members. */
import { constants, X509Certificate } from "node:crypto";
import {
  createSecureContext,
  DEFAULT_CIPHERS,
  type SecureContextOptions,
  type TlsOptions,
  type TLSSocket,
} from "node:tls";
import type { MemberDetails } from "@kvorum/proto";
import { verifyHost } from "@kvorum/proto/net";
import { verifyChain } from "@kvorum/proto/tls";
import type { TlsSettings } from "../../config/tls-settings.ts";
import type { Clock, Env } from "../../base/env/env.ts";
import {
  getPurpose,
  getRestoreTime,
  isClientPortOnly,
} from "../../base/lib/certificate-purpose.ts";
import { clientAddress } from "../rpc/client-address.ts";
import type { DialOptions } from "../rpc/dial-options.ts";
import type { HandshakeRejection, SecureClient, TlsListenerConfig } from "../rpc/tls.ts";
import { daysLeft, getValidityError } from "./certificate-dates.ts";
import { type CertificatePair, type Certificates, readChain } from "./certificate-files.ts";
import { checkAddress, isAllowed, isValidFor } from "./certificate-names.ts";
import {
  type CertificateRejection,
  RejectionLog,
  toCertificateRejection,
} from "./rejection-log.ts";
import { CertificateReloader } from "./certificate-reloader.ts";
import { type ChainLink, checkRevocation, isIssuedBy, leadsToCa } from "./revocation.ts";
import type { ChainFallback } from "../rpc/tls.ts";
import { checkAgain, type Trust, VerifiedConnections } from "./verified-connections.ts";

/** A well-behaved peer closes its side at once, and no proposal that it has already forwarded is lost. */
const PEER_CLOSE_GRACE_MS = 1_000;

const NOT_ALLOWED = new Error("client certificate authentication failed");

/**
 * Node's default ciphers, minus RSA key exchange. Go excludes it too: it lacks forward secrecy, and
 * decrypting a client's random bytes costs as much as a signature.
 */
const SAFE_CIPHERS = `${DEFAULT_CIPHERS}:!kRSA`;

/** Without this option, a client could renegotiate and present a different certificate that is never checked. */
const NO_RENEGOTIATION = constants.SSL_OP_NO_RENEGOTIATION;

/** The extended key usages serverAuth and anyExtendedKeyUsage. */
const SERVER_USAGES = ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"];

/** A certificate without extended key usages is valid for all of them. */
function allowsServerAuth({ keyUsage }: X509Certificate): boolean {
  return (keyUsage as string[] | undefined)?.some((one) => SERVER_USAGES.includes(one)) ?? true;
}

/** Connects a listener to cluster state that the certificate files lack, such as removals and renewals. */
export interface CertificatePolicy {
  isRemoved(memberId: bigint): boolean;
  /** Returns the time of the restore that the cluster's member certificates name, if there was one. */
  restoredMs?(): number | undefined;
  /** Reports whether signers renew the served certificate. */
  isRenewed(): boolean;
  isRenewedOnSchedule(): boolean;
  /** Called for each client that was accepted with a certificate. */
  onClient(client: SecureClient): void;
}

export interface RejectionObserver {
  onRejected(rejection: HandshakeRejection): void;
  /** Called before a trusted client is rejected for not belonging to this restore. It may read from the socket. */
  onOtherRestore(client: SecureClient, certificate: X509Certificate): Promise<void>;
}

type TlsEnv = Pick<Env, "clock" | "fs" | "log">;

export class TlsConfig implements TlsListenerConfig {
  readonly clock: Clock;
  readonly #settings: TlsSettings;
  readonly #certificates: CertificateReloader;
  readonly #rejections: RejectionLog;
  readonly #policy: CertificatePolicy | undefined;
  readonly #checkRevocation: (certificate: ChainLink) => Error | undefined;
  /** The trusted CAs and the revoked serial numbers. It returns the same object until the files change. */
  readonly trust: () => Trust;
  readonly #dialsAsClientOnly: () => boolean;
  readonly #connections: VerifiedConnections;
  readonly #trustByOptions = new WeakMap<TlsOptions, Trust>();
  readonly options: () => TlsOptions;
  /** Options for outgoing connections to members. */
  readonly dialOptions: () => DialOptions;
  /** Like `dialOptions`, but accepts a removed member, which must still be told of a rescue. */
  readonly dialAnyMemberOptions: () => DialOptions;
  readonly checkClient: TlsListenerConfig["checkClient"];
  onCertificateRejected: ((rejection: CertificateRejection) => void) | undefined;
  /** For the peer port, the configuration of the same member's client port. */
  clientPort: Pick<TlsConfig, "trust"> | undefined;
  observer: RejectionObserver | undefined;
  /** True once a client was accepted with a certificate that the cluster did not issue. */
  hasForeignClients = false;

  private constructor(
    settings: TlsSettings,
    certificates: CertificateReloader,
    env: TlsEnv,
    policy: CertificatePolicy | undefined,
  ) {
    this.#policy = policy;
    this.clock = env.clock;
    this.#settings = settings;
    this.#certificates = certificates;
    this.#rejections = new RejectionLog(`rejected connection on ${settings.side} endpoint`, env);
    const latest = certificates.derive(({ revoked, caCertificates }) => ({
      revoked,
      authorities: caCertificates,
    }));
    this.trust = latest;
    this.#checkRevocation = (certificate) => {
      const { revoked, authorities } = latest();
      return checkRevocation(certificate, revoked, authorities);
    };
    this.#connections = new VerifiedConnections({
      clock: env.clock,
      trust: latest,
      onRejected: (socket, reason) => this.#disconnect(socket as TLSSocket, reason),
    });
    this.#dialsAsClientOnly = certificates.derive(({ dialPair }) => {
      const [own] = readChain(dialPair?.cert);
      return own !== undefined && !allowsServerAuth(own);
    });
    certificates.onReload = () => void this.#connections.recheck();
    this.options = certificates.derive((files) => {
      const options = this.#buildServerOptions(files);
      this.#trustByOptions.set(options, latest());
      return options;
    });
    const anyMember = certificates.derive((latest) => this.#buildDialOptions(latest));
    this.dialAnyMemberOptions = anyMember;
    this.dialOptions = certificates.derive(() => this.#rejectingRemoved(anyMember()));
    if (this.#requiresClientCertificate) this.checkClient = (client) => this.#admit(client);
  }

  /** Rejects with `CertificateError` if the files in `settings` are unusable. */
  static async open(
    settings: TlsSettings,
    env: TlsEnv,
    policy?: CertificatePolicy,
  ): Promise<TlsConfig> {
    const certificates = await CertificateReloader.open(settings, { ...env, ...policy });
    const { side, certFile, trustedCaFile } = settings;
    env.log.info(`starting with ${side} TLS`, { cert: certFile, "trusted-ca": trustedCaFile });
    return new TlsConfig(settings, certificates, env, policy);
  }

  onRejected(rejection: HandshakeRejection): void {
    this.#rejections.add(rejection);
    this.observer?.onRejected(rejection);
    const denial = this.onCertificateRejected && toCertificateRejection(rejection);
    if (denial !== undefined) this.onCertificateRejected?.(denial);
  }

  certificateExpiries(): MemberDetails["certificates"] {
    const { side } = this.#settings;
    const nowMs = this.clock.wallMs();
    return this.#certificates.dates.map((dates) => {
      const renews = dates.use === "server" && this.#policy?.isRenewed() === true;
      return { side, use: dates.use, daysLeft: daysLeft(dates, nowMs), ...(renews && { renews }) };
    });
  }

  /** Set if a certificate has expired, or is not valid yet. */
  get validityError(): string | undefined {
    const nowMs = this.clock.wallMs();
    return this.#certificates.dates.map((dates) => getValidityError(dates, nowMs)).find(Boolean);
  }

  get reloadError(): string | undefined {
    return this.#certificates.reloadError;
  }

  /** Runs `write`, which replaces certificate files, and resolves once new connections use them. */
  replaceFiles(write: () => Promise<void>): Promise<void> {
    return this.#certificates.replaceFiles(write);
  }

  /**
   * Verifies a member's certificate except for its validity period, and for the host if it names that member. Returns
   * the reason to reject it.
   */
  checkOutdatedMember(
    certificate: X509Certificate,
    { memberId, host }: { readonly memberId: bigint; readonly host: string },
  ): Error | undefined {
    const purpose = getPurpose(certificate);
    const isMember =
      purpose?.kind === "member" &&
      (purpose.memberId === memberId || isValidFor(certificate, host));
    if (!isMember || !this.trust().authorities.some((ca) => isIssuedBy(certificate, ca))) {
      return new Error(
        `x509: certificate has expired or is not valid for ${host}, and is not one that the cluster renews`,
      );
    }
    return (
      this.#checkRemoved(certificate) ??
      this.#checkPort(certificate) ??
      this.#checkRestore(certificate) ??
      this.#checkRevocation(certificate)
    );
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

  #chainFallback(latest: Certificates): ChainFallback {
    const trusted = latest.caCertificates.map(({ raw }) => raw);
    return {
      acceptsChain: (chain) =>
        verifyChain(chain, { trusted, usage: "client", nowMs: this.clock.wallMs() }) === undefined,
    };
  }

  #buildServerOptions(latest: Certificates): TlsOptions {
    return {
      ...this.#buildContextOptions(latest.serverPair, latest),
      ...this.#chainFallback(latest),
      requestCert: this.#requiresClientCertificate,
      rejectUnauthorized: true,
      // A resumed session would skip the checks on the certificate's validity period and its intermediates.
      ...(this.#requiresClientCertificate && {
        secureOptions: NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
      }),
    };
  }

  #buildDialOptions(latest: Certificates): DialOptions {
    const trust = this.trust();
    return {
      onHandshake: (socket) => {
        const certificate = socket.getPeerCertificate(true) as Partial<ChainLink> | null;
        if (certificate?.raw) this.#connections.add(socket, certificate as ChainLink, trust);
      },
      secureContext: createSecureContext(this.#buildContextOptions(latest.dialPair, latest)),
      ca: latest.ca,
      now: () => this.clock.wallMs(),
      // A member's self-signed certificate has no CA to verify it against.
      rejectUnauthorized: !this.#settings.isSelfSigned,
      checkServerIdentity: (host, certificate) => {
        const parsed = new X509Certificate(certificate.raw);
        if (!isAllowed(parsed, this.#settings)) return NOT_ALLOWED;
        return (
          this.#checkRevocation(certificate) ??
          this.#checkPort(parsed) ??
          this.#checkRestore(parsed) ??
          verifyHost(host, certificate)
        );
      },
    };
  }

  #rejectingRemoved(options: DialOptions): DialOptions {
    return {
      ...options,
      checkServerIdentity: (host, certificate) =>
        this.#checkRemoved({ subjectAltName: certificate.subjectaltname }) ??
        options.checkServerIdentity?.(host, certificate),
    };
  }

  #checkPort(certificate: X509Certificate): Error | undefined {
    if (this.#settings.side !== "peer" || !isClientPortOnly(certificate)) return undefined;
    return new Error("tls: a certificate with shared names is valid only on the client port");
  }

  /** A member's certificate also serves, unless the cluster gives its members separate ones for dialing. */
  #checkClientOnly(certificate: X509Certificate): Error | undefined {
    if (allowsServerAuth(certificate) || this.#dialsAsClientOnly()) return undefined;
    const { allowedNames, allowedHostnames } = this.#settings;
    if (allowedNames.length + allowedHostnames.length > 0) return undefined;
    const clientCas = this.clientPort?.trust().authorities ?? [];
    const hasOwnCa = clientCas.length > 0 && !leadsToCa(certificate, clientCas);
    if (hasOwnCa) return undefined;
    return new Error(
      "tls: the certificate is for client authentication only; if it is a member's, list the members in --peer-cert-allowed-cn",
    );
  }

  #checkRemoved(certificate: Pick<X509Certificate, "subjectAltName">): Error | undefined {
    const purpose = getPurpose(certificate);
    if (purpose?.kind !== "member" || this.#policy?.isRemoved(purpose.memberId) !== true) {
      return undefined;
    }
    return new Error(
      `tls: the certificate belongs to the removed member ${purpose.memberId.toString(16)}`,
    );
  }

  /**
   * Rejects the members of the cluster that this one was restored from. A surviving signer keeps renewing their
   * certificates, so the date decides only for the operator's own, which name no purpose.
   */
  #checkRestore(certificate: X509Certificate): Error | undefined {
    const restoredMs = this.#policy?.restoredMs?.();
    if (restoredMs === undefined) return undefined;
    const purpose = getPurpose(certificate);
    const isOldMember =
      purpose === undefined
        ? this.#settings.side === "peer" && certificate.validFromDate.getTime() < restoredMs
        : purpose.kind === "member" && getRestoreTime(certificate) !== restoredMs;
    if (!isOldMember) return undefined;
    if ((getRestoreTime(certificate) ?? 0) > restoredMs) {
      return new Error("tls: the certificate belongs to a member of a later restore");
    }
    return new Error(
      "tls: the certificate belongs to a member from before the cluster was restored",
    );
  }

  #disconnect(socket: TLSSocket, reason: Error): void {
    this.onRejected({ socket, address: clientAddress(socket), reason });
    if (this.#settings.side === "client") return void socket.destroy();
    socket.end();
    this.clock.setTimer(PEER_CLOSE_GRACE_MS, () => socket.destroy());
  }

  async #admit(client: SecureClient): Promise<Error | undefined> {
    const { socket, certificate, options } = client;
    if (certificate === undefined) return NOT_ALLOWED;
    const trust = (options && this.#trustByOptions.get(options)) ?? this.trust();
    const reason =
      (await this.#verifyClient(client, certificate)) ??
      checkAgain(certificate, trust, this.trust());
    if (reason !== undefined) return reason;
    this.#connections.add(socket, certificate, this.trust());
    this.hasForeignClients ||= getPurpose(client.certificate) === undefined;
    this.#policy?.onClient(client);
    return undefined;
  }

  /** Checks a client whose certificate is signed by a trusted CA. Returns the reason to reject it, if any. */
  async #verifyClient(
    client: SecureClient,
    certificate: X509Certificate,
  ): Promise<Error | undefined> {
    const { host } = client;
    const otherRestore = this.#checkRestore(certificate);
    if (otherRestore !== undefined) await this.observer?.onOtherRestore(client, certificate);
    const revocation = this.#checkRevocation(certificate) ?? otherRestore;
    if (revocation !== undefined) return revocation;
    const kind = getPurpose(certificate)?.kind ?? "member";
    if (this.#settings.side === "peer") {
      // The peer server rejects a removed member itself, with a status that tells the member to stop.
      if (kind !== "member") return new Error(`tls: a member cannot use this ${kind} certificate`);
      const wrongPort = this.#checkPort(certificate) ?? this.#checkClientOnly(certificate);
      if (wrongPort !== undefined) return wrongPort;
    } else {
      // An invitation is nobody's user, and the client servers let it do nothing but join.
      if (kind === "invitation") return undefined;
      const removal = this.#checkRemoved(certificate);
      if (removal !== undefined) return removal;
    }
    if (!isAllowed(certificate, this.#settings)) return NOT_ALLOWED;
    if (!this.#settings.checksAddress || host === undefined) return undefined;
    return checkAddress(certificate, host);
  }
}
