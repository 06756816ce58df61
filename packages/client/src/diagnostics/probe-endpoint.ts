/**
 * Diagnoses an unreachable endpoint. gRPC's error has little detail, so this module reconnects and checks each
 * step: TCP, the TLS handshake, and the HTTP/2 preface. Loaded only after a failure.
 */
import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { PeerCertificate, TLSSocket } from "node:tls";
import { connectTls, IS_NODE } from "@kvorum/proto/tls";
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

function handshake(raw: Socket, host: string, tls: TlsOptions): Promise<Handshake> {
  return new Promise((resolve) => {
    const { ca, cert, key } = tls;
    const socket = connectTls({
      socket: raw,
      host,
      ca,
      cert,
      key,
      ALPNProtocols: ["h2"],
      rejectUnauthorized: tls.insecureSkipVerify !== true,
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
    const { socket, error } = await handshake(raw, "", { insecureSkipVerify: true });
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
    const { socket, error } = await handshake(raw, host, this.#tls).catch((cause: unknown) => {
      raw.destroy();
      throw cause;
    });
    try {
      if (error === undefined) return this.#explainReply(await sendPreface(socket));
      // Deno sets only the code.
      if (socket.authorizationError || /^(?:CERT|UNABLE_TO)_|SELF_SIGNED/.test(error.code ?? "")) {
        return explainCertificateError(error, host, this.#tls);
      }
      return await this.#explainHandshakeError(error);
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
  const cause = await probing.catch(explainException);
  return cause && toFailure(endpoint, cause);
}

function explainException(error: unknown): FailureCause {
  if (!String(error).includes("key too small")) {
    return { reason: "other", text: String(error), isTransient: true };
  }
  const text = "the client certificate or its CA has a short RSA key; reissue it with 2048 bits";
  return { reason: "clientCertificateRefused", text };
}

/** Bun and Deno report their own codes. */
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

function explainHostMismatch({ subjectaltname = "" }: PeerCertificate, host: string): FailureCause {
  const names = subjectaltname.replaceAll(/(?:DNS|IP Address):/g, "");
  const detail =
    names === ""
      ? "it has no subject alternative names; reissue it with them"
      : `it is valid for ${names}`;
  return {
    reason: "certificateForOthers",
    text: `certificate is not valid for ${host}: ${detail}`,
  };
}

function explainCertificateError(
  { code = "", message: text, cert }: NodeJS.ErrnoException & { cert?: PeerCertificate },
  host: string,
  { ca }: TlsOptions,
): FailureCause {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID" && cert) return explainHostMismatch(cert, host);
  if (code === "CERT_HAS_EXPIRED") return { reason: "certificateExpired", text };
  if (code === "CERT_NOT_YET_VALID") return { reason: "certificateNotYetValid", text };
  if (!UNKNOWN_CA_CODES.has(code)) return { reason: "certificateInvalid", text };
  const remedy = "; add that CA to the given ones, or have the server send its intermediate CAs";
  const limit = IS_NODE ? "" : "; if etcdctl accepts the certificate, use Node.js";
  return { reason: "authorityUnknown", text: text + (ca === undefined ? "" : remedy) + limit };
}
