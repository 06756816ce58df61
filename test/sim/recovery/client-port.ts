/** The client port of one running member: its real gRPC handlers and HTTP pages, without a transport. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { DIAGNOSIS_PATH, GrpcCode, type MemberDetails } from "@kvorum/proto";
import { type Api, createApi } from "../../../packages/server/src/api/api.ts";
import type { JoinConfig } from "../../../packages/server/src/features/join/methods.ts";
import { createDiagnosisHandler } from "../../../packages/server/src/daemon/diagnosis.ts";
import { getMemberDetails } from "../../../packages/server/src/daemon/member-details.ts";
import type { Env } from "../../../packages/server/src/base/env/env.ts";
import type { PathHandler } from "../../../packages/server/src/api/http/client-http.ts";
import { type LongMessage, toBytes } from "../../../packages/server/src/base/lib/long-message.ts";
import { MemberApi } from "../../../packages/server/src/member/member-api.ts";
import { formatFamilies } from "../../../packages/server/src/base/metrics/text-format.ts";
import type { Call, ResponseSink } from "../../../packages/server/src/transport/rpc/service.ts";
import type { SimClock } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import type { KvorumMember } from "../../../packages/server/src/features/features.ts";

export type Metadata = Map<string, string | Uint8Array>;

export interface Caller {
  readonly metadata: Metadata;
  readonly signal: AbortSignal;
  readonly onHeaders: (headers: Metadata) => void;
  readonly onMessage: (bytes: Buffer) => void;
  readonly onEnd: (code: number, message: string) => void;
}

interface Page {
  readonly statusCode: number;
  readonly text: string;
  readonly date: string;
}

const CLIENT = { address: "operator:1", certificateName: undefined };

export const OPEN_ADMISSION: Pick<JoinConfig, "isOpen" | "prepareFiles"> = {
  isOpen: true,
  prepareFiles: () => Promise.resolve(() => Promise.resolve([])),
};

export class ClientPort {
  readonly member: KvorumMember;
  isReady = false;
  readonly #clock: SimClock;
  readonly #api: Api;
  readonly #diagnosis: PathHandler;

  constructor(
    member: KvorumMember,
    env: Env,
    clock: SimClock,
    onViolation: (error: Error) => void,
  ) {
    this.member = member;
    this.#clock = clock;
    const getDetails = (): MemberDetails => this.#details();
    const api = MemberApi.forClients(member);
    this.#api = createApi({
      member: api,
      clock,
      log: env.log,
      slowRequestMs: Infinity,
      getDetails,
      extensions: member.apiExtensions(api),
      onInvariantViolation: onViolation,
    });
    this.#diagnosis = createDiagnosisHandler(member, getDetails, clock);
    member.ready.then(
      () => (this.isReady = true),
      () => undefined,
    );
  }

  get servesRpcs(): boolean {
    return this.isReady && !this.member.divergence.isHalted;
  }

  get isOpen(): boolean {
    return this.#clock.isAlive;
  }

  call(path: string, request: Uint8Array, caller: Caller): void {
    const bytes = Buffer.from(request);
    this.#clock.setTimer(1, () => {
      this.#handle(path, bytes, caller).catch((error: unknown) => {
        const { code, message } = this.#api.errorToStatus(error);
        caller.onEnd(code, message);
      });
    });
  }

  get(url: string, onPage: (page: Page) => void): void {
    const respond = (statusCode: number, text: string): void =>
      onPage({ statusCode, text, date: new Date(this.#clock.wallMs()).toUTCString() });
    this.#clock.setTimer(1, () => {
      if (url === "/metrics") return respond(200, formatFamilies(this.member.metrics()));
      if (!url.startsWith(DIAGNOSIS_PATH)) return respond(404, "");
      const request = { url, method: "GET", headers: {}, resume: () => {} };
      const response = {
        socket: null,
        writeHead: (status: number) => ({ end: (text: string) => respond(status, text) }),
      };
      this.#diagnosis.serve(
        DIAGNOSIS_PATH,
        request as unknown as IncomingMessage,
        response as unknown as ServerResponse,
      );
    });
  }

  async #handle(path: string, bytes: Buffer, caller: Caller): Promise<void> {
    const registration = this.#api.methods.find(({ method }) => method.path === path);
    if (registration === undefined || registration.kind === "bidi") {
      return caller.onEnd(GrpcCode.Unimplemented, `${path} is not simulated`);
    }
    const headers: Metadata = new Map();
    const call = createCall(path, registration.kind !== "unary", caller, headers);
    for (const interceptor of this.#api.interceptors) interceptor.begin?.(call);
    const { requestType, responseType } = registration.method;
    const writeEncoded = (message: Uint8Array | LongMessage): boolean => {
      caller.onHeaders(headers);
      caller.onMessage(Buffer.from(toBytes(message)));
      return true;
    };
    const sink: ResponseSink<unknown> = {
      write: (message) => writeEncoded(responseType.encode(message)),
      writeEncoded,
      onDrain: () => {},
      end: (status) => caller.onEnd(status?.code ?? 0, status?.message ?? ""),
      bufferedBytes: 0,
      isWritable: true,
    };
    const request = requestType.decode(bytes);
    if (registration.kind !== "unary") return registration.handler(request, call, sink);
    const response = await registration.handler(request, call);
    sink.write(registration.complete?.(response) ?? response);
    sink.end();
  }

  #details(): MemberDetails {
    const { member } = this;
    const { core, identity, health } = member;
    const unavailable = health.unavailableReason;
    const peers = core.members
      .filter(({ id }) => id !== identity.memberId)
      .map(({ id }) => {
        const isUp = core.transport.activeSince(id) !== undefined;
        return { id: id.toString(16), canSend: isUp, canReceive: isUp };
      });
    const tls = { clients: undefined, peers: undefined, pki: undefined };
    const details = getMemberDetails(member, tls, []);
    return { ...details, peers, ...(unavailable !== undefined && { unavailable }) };
  }
}

function createCall(path: string, isStream: boolean, caller: Caller, headers: Metadata): Call {
  const { signal, metadata } = caller;
  return {
    path,
    isStream,
    isOpenEnded: isStream,
    peer: CLIENT.address,
    certificateName: undefined,
    client: CLIENT,
    signal,
    get isCanceled() {
      return signal.aborted;
    },
    get: (key) => metadata.get(key)?.toString(),
    onCancel: (listener) => signal.addEventListener("abort", listener),
    setHeader: (key, value) =>
      void headers.set(key, typeof value === "string" ? value : Buffer.from(value)),
    setTrailer: () => {},
    sendInitialMetadata: () => {},
    abort: ({ code, message }) => caller.onEnd(code, message),
    reserveUntilEnd: () => Promise.resolve(),
    readBytesMax: Infinity,
    reserve: () => {},
    exchange: undefined,
    requestBytes: 0,
    deadlineMs: Infinity,
    meter: undefined,
    onRequest: undefined,
    beforeAbort: undefined,
  };
}
