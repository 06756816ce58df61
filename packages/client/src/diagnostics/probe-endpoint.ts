/**
 * Diagnoses an unreachable endpoint. gRPC's error has little detail, so this module reconnects and checks each
 * step: TCP, the TLS handshake, and the HTTP/2 preface. Loaded only after a failure.
 */
import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import {
  connect,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type TLSSocket,
} from "node:tls";
import { tlsOptionsFor } from "@kvorum/proto/net";
import { parseAddress, type Endpoint } from "../net/endpoint.ts";
import type { TlsOptions } from "../net/verify-host.ts";
import { dial, PROBE_TIMEOUT_MS } from "./dial.ts";
import { type EndpointFailure, type FailureCause, NO_RESPONSE, toFailure } from "./errors.ts";

/** The first bytes of an HTTP/2 client: the preface and an empty SETTINGS frame. */
const CLIENT_PREFACE = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
]);
const FRAME_TYPE_OFFSET = 3;
const SETTINGS_FRAME = 4;
const TLS_ALERT = 0x15;

const CERTIFICATE_REQUIRED: FailureCause = {
  reason: "clientCertificateRequired",
  text: "the server requires a client certificate",
};

/** The server's reply to the client preface. */
interface Reply {
  /** Empty when the server sent nothing. */
  readonly bytes: Buffer;
  readonly isClosed: boolean;
  readonly errorCode: string;
}

function sendPreface(socket: Socket): Promise<Reply> {
  return new Promise((resolve) => {
    let errorCode = "";
    const finish = (bytes: Buffer, isClosed: boolean): void => {
      resolve({ bytes, isClosed, errorCode });
      socket.destroy();
    };
    socket.once("data", (bytes: Buffer) => finish(bytes, false));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => (errorCode ||= code));
    socket.once("close", () => finish(Buffer.alloc(0), true));
    socket.setTimeout(PROBE_TIMEOUT_MS, () => finish(Buffer.alloc(0), false));
    socket.write(CLIENT_PREFACE);
  });
}

function speaksHttp2({ bytes }: Reply): boolean {
  return bytes[FRAME_TYPE_OFFSET] === SETTINGS_FRAME;
}

/** Explains a reply that is not from a gRPC server. */
function explainUnexpectedReply({ bytes, isClosed }: Reply): FailureCause {
  if (bytes.length > 0) {
    return { reason: "notGrpc", text: "not a gRPC server; check that this is the client port" };
  }
  if (!isClosed) return NO_RESPONSE;
  return { reason: "noAnswer", text: "the server closed the connection", isTransient: true };
}

interface Handshake {
  readonly socket: TLSSocket;
  /** undefined when the handshake has succeeded. */
  readonly error: NodeJS.ErrnoException | undefined;
}

/**
 * Completes the TLS handshake even if the certificate is untrusted. `socket.authorizationError` has the
 * verification result.
 */
function handshake(raw: Socket, host: string, tls: TlsOptions): Promise<Handshake> {
  return new Promise((resolve) => {
    const socket = connect({
      socket: raw,
      host,
      ...tlsOptionsFor(host),
      ALPNProtocols: ["h2"],
      rejectUnauthorized: false,
      ...(tls.ca !== undefined && { ca: tls.ca }),
      ...(tls.cert !== undefined && { cert: tls.cert }),
      ...(tls.key !== undefined && { key: tls.key }),
    });
    const finish = (error?: Error): void => resolve({ socket, error });
    socket.once("secureConnect", () => finish());
    socket.on("error", finish);
    socket.once("close", () => finish(new Error("the server closed the connection")));
    socket.setTimeout(PROBE_TIMEOUT_MS, () => finish(new Error(NO_RESPONSE.text)));
  });
}

class Probe {
  readonly #endpoint: Endpoint;
  readonly #tls: TlsOptions;
  readonly #signal: AbortSignal | undefined;

  constructor(endpoint: Endpoint, tls: TlsOptions, signal: AbortSignal | undefined) {
    this.#signal = signal;
    this.#endpoint = endpoint;
    this.#tls = tls;
  }

  #host(): string {
    const address = parseAddress(this.#endpoint);
    return address !== undefined && "host" in address ? address.host : "";
  }

  async #speaksPlainText(): Promise<boolean> {
    const socket = await dial(this.#endpoint, this.#signal);
    return !("reason" in socket) && speaksHttp2(await sendPreface(socket));
  }

  async #speaksTls(): Promise<boolean> {
    const raw = await dial(this.#endpoint, this.#signal);
    if ("reason" in raw) return false;
    const { socket, error } = await handshake(raw, "", {});
    socket.destroy();
    return error === undefined || isAlert(error.code);
  }

  #formatUrl(isSecure: boolean): string {
    const { target } = this.#endpoint;
    const s = isSecure ? "s" : "";
    const path = /^unix:(?:\/\/)?(.*)$/.exec(target)?.[1];
    return path === undefined ? `http${s}://${target.slice("dns:".length)}` : `unix${s}://${path}`;
  }

  async probePlaintext(): Promise<FailureCause | undefined> {
    const socket = await dial(this.#endpoint, this.#signal);
    if ("reason" in socket) return socket;
    const reply = await sendPreface(socket);
    if (speaksHttp2(reply)) return undefined;
    if (reply.bytes[0] === TLS_ALERT || (await this.#speaksTls())) {
      const text = `the server requires TLS; use ${this.#formatUrl(true)}`;
      return { reason: "serverSpeaksTls", text };
    }
    return explainUnexpectedReply(reply);
  }

  async probeTls(): Promise<FailureCause | undefined> {
    const raw = await dial(this.#endpoint, this.#signal);
    if ("reason" in raw) return raw;
    const host = this.#tls.serverName ?? this.#endpoint.serverName ?? this.#host();
    const { socket, error } = await handshake(raw, host, this.#tls);
    try {
      if (error !== undefined) return await this.#explainHandshakeError(error);
      const verifyError = socket.authorizationError as Error | string | null;
      if (verifyError !== null && this.#tls.insecureSkipVerify !== true) {
        return explainCertificateError(String(verifyError), socket.getPeerCertificate(true), host);
      }
      return this.#explainReply(await sendPreface(socket));
    } finally {
      socket.destroy();
    }
  }

  async #explainHandshakeError({
    code = "",
    message,
  }: NodeJS.ErrnoException): Promise<FailureCause> {
    if (message === NO_RESPONSE.text) return NO_RESPONSE;
    // An alert proves that the server uses TLS, and such a server logs a warning for a plaintext probe.
    if (!isAlert(code) && (await this.#speaksPlainText())) {
      const url = this.#formatUrl(false);
      const text = this.#endpoint.isUpgraded
        ? `the server does not use TLS, so it gets no credentials; advertise an https:// URL, or add ${url} to the endpoints`
        : `the server does not use TLS; use ${url}`;
      return { reason: "serverSpeaksPlainText", text };
    }
    return (
      this.#explainOwnExpiry() ??
      this.#explainAlert(code) ?? {
        reason: "other",
        text: `TLS handshake failed: ${message}`,
        isTransient: true,
      }
    );
  }

  /** In TLS 1.3 a server checks the client's certificate after the client has finished its handshake. */
  #explainReply(reply: Reply): FailureCause | undefined {
    if (speaksHttp2(reply)) return undefined;
    const expiry = reply.isClosed ? this.#explainOwnExpiry() : undefined;
    const alert = expiry ?? this.#explainAlert(reply.errorCode);
    if (alert !== undefined || !reply.isClosed || this.#tls.cert === undefined) {
      return alert ?? explainUnexpectedReply(reply);
    }
    // Some servers, Node's among them, close the connection without an alert.
    const text = "the server closed the connection after receiving the client certificate";
    return { reason: "clientCertificateRefused", text };
  }

  /** Many servers do not say why they reject a client certificate. */
  #explainOwnExpiry(): FailureCause | undefined {
    if (this.#tls.cert === undefined) return undefined;
    const end = Date.parse(new X509Certificate(this.#tls.cert).validTo);
    if (end > Date.now()) return undefined;
    const text = `the client certificate expired on ${formatDate(end)}`;
    return { reason: "clientCertificateRefused", text };
  }

  #explainAlert(code: string): FailureCause | undefined {
    if (!isAlert(code)) return undefined;
    if (this.#tls.cert === undefined) return CERTIFICATE_REQUIRED;
    const description = code
      .replace(/^.*_ALERT_/, "")
      .toLowerCase()
      .replaceAll("_", " ");
    const text = `the server rejected the client certificate (${description})`;
    return { reason: "clientCertificateRefused", text };
  }
}

function isAlert(code: string | undefined): boolean {
  return code?.includes("_ALERT_") === true;
}

/** Resolves to undefined if the endpoint is reachable. Never rejects. */
export async function probeEndpoint(
  endpoint: Endpoint,
  tls: TlsOptions = {},
  signal?: AbortSignal,
): Promise<EndpointFailure | undefined> {
  const probe = new Probe(endpoint, tls, signal);
  const probing = endpoint.isSecure ? probe.probeTls() : probe.probePlaintext();
  const cause = await probing.catch(
    (error: unknown): FailureCause => ({ reason: "other", text: String(error), isTransient: true }),
  );
  return cause && toFailure(endpoint, cause);
}

const UNKNOWN_CA_CODES: ReadonlySet<string> = new Set([
  "CERT_SIGNATURE_FAILURE",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

const DATE_LENGTH = "2026-12-01".length;

function formatDate(time: number): string {
  return new Date(time).toISOString().slice(0, DATE_LENGTH);
}

/** Returns the certificate chain, leaf first. */
function getChain(first: DetailedPeerCertificate): readonly DetailedPeerCertificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  for (let next = first; next !== undefined && !chain.has(next); next = next.issuerCertificate) {
    chain.add(next);
  }
  return [...chain];
}

function getCommonName({ CN }: PeerCertificate["subject"]): string {
  return String(CN ?? "unnamed");
}

function explainExpired(chain: readonly DetailedPeerCertificate[]): FailureCause {
  const index = chain.findIndex(({ valid_to: end }) => Date.parse(end) < Date.now());
  const { valid_to: end, subject } = chain[Math.max(0, index)] as DetailedPeerCertificate;
  const subjectLabel = index > 0 ? `CA certificate "${getCommonName(subject)}"` : "certificate";
  return {
    reason: "certificateExpired",
    text: `${subjectLabel} expired on ${formatDate(Date.parse(end))}`,
  };
}

function explainNotYetValid(chain: readonly DetailedPeerCertificate[]): FailureCause {
  const start = Math.max(...chain.map(({ valid_from: from }) => Date.parse(from)));
  const text = `certificate is not valid before ${formatDate(start)}; the local date is ${formatDate(Date.now())}`;
  return { reason: "certificateNotYetValid", text };
}

function explainHostMismatch({ subjectaltname = "" }: PeerCertificate, host: string): FailureCause {
  const names = subjectaltname.replaceAll(/(?:DNS|IP Address):/g, "");
  const detail = names === "" ? "it has no subject alternative names" : `it is valid for ${names}`;
  return {
    reason: "certificateForOthers",
    text: `certificate is not valid for ${host}: ${detail}`,
  };
}

/** Explains the OpenSSL or Node error `code` from verifying `certificate` for `host`. */
function explainCertificateError(
  code: string,
  certificate: DetailedPeerCertificate,
  host: string,
): FailureCause {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return explainHostMismatch(certificate, host);
  if (code === "CERT_HAS_EXPIRED") return explainExpired(getChain(certificate));
  if (code === "CERT_NOT_YET_VALID") return explainNotYetValid(getChain(certificate));
  if (UNKNOWN_CA_CODES.has(code)) {
    const issuer = getCommonName(certificate.issuer);
    const text = `certificate is signed by untrusted CA "${issuer}"`;
    return { reason: "authorityUnknown", text };
  }
  return { reason: "other", text: `certificate verification failed: ${code}` };
}
