/**
 * Finds out why an endpoint cannot be reached. gRPC's error says little, so this module connects again,
 * step by step: the address, TLS, the first bytes of HTTP/2. Loaded only after a failure.
 */
import { isIP, type Socket } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import { addressOf, type Endpoint, shortAddress } from "../net/endpoint.ts";
import { type TlsOptions, verifyHost } from "../net/tls.ts";
import { certificateFinding } from "./certificate-finding.ts";
import { dial, NO_ANSWER, PATIENCE_MS } from "./dial.ts";
import type { EndpointFailure, Finding } from "./errors.ts";

/** The first bytes of an HTTP/2 client: the preface and an empty SETTINGS frame. */
const GREETING = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
]);
const FRAME_TYPE_AT = 3;
const SETTINGS_FRAME = 4;
const TLS_ALERT = 0x15;

const CERTIFICATE_REQUIRED: Finding = {
  reason: "clientCertificateRequired",
  text: "the server asks for a client certificate",
};

/** The server's first reaction to the greeting. */
interface Answer {
  /** Empty when the server sent nothing. */
  readonly bytes: Buffer;
  readonly isClosed: boolean;
  readonly errorCode: string;
}

function greet(socket: Socket): Promise<Answer> {
  return new Promise((resolve) => {
    let errorCode = "";
    const finish = (bytes: Buffer, isClosed: boolean): void => {
      resolve({ bytes, isClosed, errorCode });
      socket.destroy();
    };
    socket.once("data", (bytes: Buffer) => finish(bytes, false));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => (errorCode ||= code));
    socket.once("close", () => finish(Buffer.alloc(0), true));
    socket.setTimeout(PATIENCE_MS, () => finish(Buffer.alloc(0), false));
    socket.write(GREETING);
  });
}

function speaksHttp2({ bytes }: Answer): boolean {
  return bytes[FRAME_TYPE_AT] === SETTINGS_FRAME;
}

/** Explains an answer that does not come from a gRPC server. */
function strangeAnswer({ bytes, isClosed }: Answer): Finding {
  if (bytes.length > 0) {
    return { reason: "notGrpc", text: "no member serves clients there; is it another port?" };
  }
  if (!isClosed) return NO_ANSWER;
  return { reason: "noAnswer", text: "the server closes the connection", mayPass: true };
}

interface Handshake {
  readonly socket: TLSSocket;
  /** undefined when the handshake has succeeded. */
  readonly error: NodeJS.ErrnoException | undefined;
}

/**
 * Makes a TLS handshake even with an untrusted certificate. The verdict is in `socket.authorizationError`.
 */
function shakeHands(raw: Socket, host: string, tls: TlsOptions): Promise<Handshake> {
  return new Promise((resolve) => {
    const socket = connect({
      socket: raw,
      host,
      servername: isIP(host) === 0 ? host : "",
      ALPNProtocols: ["h2"],
      rejectUnauthorized: false,
      checkServerIdentity: verifyHost,
      ...(tls.ca !== undefined && { ca: tls.ca }),
      ...(tls.cert !== undefined && { cert: tls.cert }),
      ...(tls.key !== undefined && { key: tls.key }),
    });
    const finish = (error?: Error): void => resolve({ socket, error });
    socket.once("secureConnect", () => finish());
    socket.on("error", finish);
    socket.once("close", () => finish(new Error("the server closes the connection")));
    socket.setTimeout(PATIENCE_MS, () => finish(new Error("no answer")));
  });
}

/** The examination of one endpoint. */
class Look {
  readonly #endpoint: Endpoint;
  readonly #tls: TlsOptions;

  constructor(endpoint: Endpoint, tls: TlsOptions) {
    this.#endpoint = endpoint;
    this.#tls = tls;
  }

  #host(): string {
    const address = addressOf(this.#endpoint);
    return address !== undefined && "host" in address ? address.host : "";
  }

  /** True when the server speaks HTTP/2 without TLS. */
  async #speaksPlainText(): Promise<boolean> {
    const socket = await dial(this.#endpoint);
    return !("reason" in socket) && speaksHttp2(await greet(socket));
  }

  async #speaksTls(): Promise<boolean> {
    const raw = await dial(this.#endpoint);
    if ("reason" in raw) return false;
    const { socket, error } = await shakeHands(raw, "", {});
    socket.destroy();
    return error === undefined || isAlert(error.code);
  }

  /** The URL of the same endpoint, with TLS or without. */
  #urlWith(isSecure: boolean): string {
    const { target } = this.#endpoint;
    const s = isSecure ? "s" : "";
    const path = /^unix:(?:\/\/)?(.*)$/.exec(target)?.[1];
    return path === undefined ? `http${s}://${target.slice("dns:".length)}` : `unix${s}://${path}`;
  }

  async plain(): Promise<Finding | undefined> {
    const socket = await dial(this.#endpoint);
    if ("reason" in socket) return socket;
    const answer = await greet(socket);
    if (speaksHttp2(answer)) return undefined;
    if (answer.bytes[0] === TLS_ALERT || (await this.#speaksTls())) {
      const text = `the server speaks TLS, write ${this.#urlWith(true)}`;
      return { reason: "serverSpeaksTls", text };
    }
    return strangeAnswer(answer);
  }

  async secure(): Promise<Finding | undefined> {
    const raw = await dial(this.#endpoint);
    if ("reason" in raw) return raw;
    const host = this.#tls.serverName ?? this.#endpoint.serverName ?? this.#host();
    const { socket, error } = await shakeHands(raw, host, this.#tls);
    try {
      if (error !== undefined) return await this.#failedHandshake(error);
      const wrong = socket.authorizationError as Error | string | null;
      if (wrong !== null && this.#tls.insecureSkipVerify !== true) {
        return certificateFinding(String(wrong), socket.getPeerCertificate(true), host);
      }
      return this.#afterHandshake(await greet(socket));
    } finally {
      socket.destroy();
    }
  }

  async #failedHandshake({ code = "", message }: NodeJS.ErrnoException): Promise<Finding> {
    if (await this.#speaksPlainText()) {
      const text = `the server speaks no TLS, write ${this.#urlWith(false)}`;
      return { reason: "serverSpeaksPlainText", text };
    }
    return this.#alert(code) ?? { reason: "other", text: `no TLS: ${message}`, mayPass: true };
  }

  /** In TLS 1.3 a server checks the client's certificate after the client has finished its handshake. */
  #afterHandshake(answer: Answer): Finding | undefined {
    if (speaksHttp2(answer)) return undefined;
    const alert = this.#alert(answer.errorCode);
    if (alert !== undefined || !answer.isClosed || this.#tls.cert === undefined) {
      return alert ?? strangeAnswer(answer);
    }
    // Some servers, Node's among them, close the connection without an alert.
    const text = "the server closes the connection when it has seen the client certificate";
    return { reason: "clientCertificateRefused", text };
  }

  #alert(code: string): Finding | undefined {
    if (!isAlert(code)) return undefined;
    if (this.#tls.cert === undefined) return CERTIFICATE_REQUIRED;
    const why = code
      .replace(/^.*_ALERT_/, "")
      .toLowerCase()
      .replaceAll("_", " ");
    const text = `the server refuses the client certificate (${why})`;
    return { reason: "clientCertificateRefused", text };
  }
}

function isAlert(code: string | undefined): boolean {
  return code?.includes("_ALERT_") === true;
}

/** Resolves to undefined when the endpoint can be reached after all. Never rejects. */
export async function findFailure(
  endpoint: Endpoint,
  tls: TlsOptions = {},
): Promise<EndpointFailure | undefined> {
  const look = new Look(endpoint, tls);
  const looking = endpoint.isSecure ? look.secure() : look.plain();
  const finding = await looking.catch(
    (error: unknown): Finding => ({ reason: "other", text: String(error), mayPass: true }),
  );
  if (finding === undefined) return undefined;
  return { mayPass: false, ...finding, endpoint: endpoint.text, address: shortAddress(endpoint) };
}
