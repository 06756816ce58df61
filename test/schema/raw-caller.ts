/** Sends a request tree to one member over gRPC or JSON, and checks that the response is well formed. */
import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { Agent, request as post } from "node:https";
import { text as readText } from "node:stream/consumers";
import type { SecureContextOptions } from "node:tls";
import { type ApiMethod, BinaryReader, Election, GrpcCode, Health, Lock } from "@kvorum/proto";
import { RawChannel } from "../diff/raw-grpc.ts";
import { toJson, toProtobuf, type Tree } from "./message-tree.ts";

export interface Outcome {
  /** A gRPC status, or a description if the call ended without one. */
  readonly code: number | string;
  readonly text: string;
  /** The first response, over gRPC. */
  readonly response?: unknown;
}

type Metadata = Readonly<Record<string, string>>;

/** The nesting that protobuf's runtimes for C++, Java and Python accept, and this client up to release 0.7.0. */
const RESPONSE_DEPTH_MAX = 100;
const HANG_MS = 60_000;
/** A call that may wait forever is canceled after this long, which is not a fault. */
const WAIT_MS = 60;
export const HUNG = "no response";
const WAITING: Outcome = { code: "waiting", text: "" };

function isOpenEnded(method: ApiMethod): boolean {
  if (method.path === Lock.lock.path || method.path === Election.campaign.path) return true;
  return method.responseStream && ["watch", "health"].includes(method.options.traffic);
}

export class RawCaller {
  readonly #origin: string;
  readonly #tls: SecureContextOptions;
  readonly #channel: RawChannel;
  readonly #agent: Agent;

  constructor(endpoint: string, tls: SecureContextOptions) {
    this.#origin = `https://${endpoint}`;
    this.#tls = tls;
    this.#channel = new RawChannel(endpoint, tls);
    this.#agent = new Agent({ ...tls, keepAlive: true });
  }

  async grpc(method: ApiMethod, request: Tree, metadata: Metadata): Promise<Outcome> {
    const messages: Buffer[] = [];
    let interruption: Outcome | undefined;
    const interrupt = (outcome: Outcome): void => {
      interruption ??= outcome;
      call.cancel();
    };
    const call = this.#channel.open(method.path, metadata, (message) => {
      messages.push(message);
      if (isOpenEnded(method)) interrupt({ code: GrpcCode.OK, text: "" });
    });
    const message = toProtobuf(request);
    call.send(message);
    if (method.requestStream) call.send(message);
    call.halfClose();
    const timer = isOpenEnded(method)
      ? setTimeout(interrupt, WAIT_MS, WAITING)
      : setTimeout(interrupt, HANG_MS, { code: HUNG, text: "" });
    const status = await call.finished.finally(() => clearTimeout(timer));
    const [response] = messages.map((bytes) =>
      method.responseType.read(new BinaryReader(bytes, RESPONSE_DEPTH_MAX), bytes.length),
    );
    return { ...(interruption ?? status), response };
  }

  async json(method: ApiMethod, request: Tree, headers: Metadata): Promise<Outcome> {
    const signal = AbortSignal.timeout(isOpenEnded(method) ? WAIT_MS : HANG_MS);
    const options = { method: "POST", agent: this.#agent, headers, signal };
    const call = post(this.#origin + method.options.routes[0]!, options);
    // The abortion of a response is also reported here, after `once` has removed its listener.
    call.on("error", () => undefined);
    let body: string;
    try {
      const [response] = await once(call.end(toJson(request)), "response");
      body = await readText(response as IncomingMessage);
    } catch (error) {
      if (!signal.aborted) return { code: "connection lost", text: String(error) };
      return isOpenEnded(method) ? WAITING : { code: HUNG, text: "" };
    }
    const lines = body.split("\n").filter((line) => line !== "");
    assert.ok(lines.length > 0 || method.responseStream, "the response has no body");
    const last = lines.map((line) => JSON.parse(line) as JsonStatus).at(-1) ?? {};
    const { code = GrpcCode.OK, message = "" } = typeof last.error === "object" ? last.error : last;
    return { code, text: message };
  }

  /** Returns the position with which a write ID starts. */
  async readLogPosition(): Promise<string> {
    const session = connect(this.#origin, this.#tls);
    try {
      const headers = { ":method": "POST", ":path": Health.check.path, "kvorum-write-id": "?" };
      const stream = session.request({ ...headers, "content-type": "application/grpc" });
      const [response] = await once(stream.end(Buffer.alloc(5)), "response");
      return (response as Record<string, string>)["kvorum-log-position"] ?? "";
    } finally {
      session.destroy();
    }
  }

  close(): void {
    this.#agent.destroy();
    this.#channel.close();
  }
}

/** An error of a stream is nested in `error`. */
interface JsonStatus {
  readonly code?: number;
  readonly message?: string;
  readonly error?: JsonStatus | string;
}
