/** Adapts an HTTP request to the gRPC call interface that handlers and interceptors use. */
import type { IncomingMessage } from "node:http";
import type { Timer } from "../../base/env/env.ts";
import { type BaseCallContext, BaseCall } from "../../transport/rpc/base-call.ts";
import { type Client, getClient } from "../../transport/rpc/client.ts";
import type {
  Delivery,
  ReadAdmission,
  Reservation,
} from "../../transport/rpc/memory/read-admission.ts";
import type { CallClient, Exchange, MethodRegistration } from "../../transport/rpc/service.ts";
import type { RpcError } from "../../transport/rpc/status.ts";
import { parseTimeoutMs } from "../../transport/rpc/timeout.ts";

const METADATA_PREFIX = "grpc-metadata-";
/** A response is held in memory three times: as records, in wire format, and decoded. */
const RESPONSE_COPIES = 3;

export interface HttpCallOptions extends BaseCallContext {
  readonly registration: MethodRegistration;
  readonly request: IncomingMessage;
  readonly delivery: Delivery;
  /** Called when the call is aborted from outside its handler. */
  readonly onAbort: (status: RpcError) => void;
}

export class HttpCall extends BaseCall {
  readonly path: string;
  readonly isStream: boolean;
  readonly isOpenEnded: boolean;
  /** Never set: the certificate may belong to a browser or proxy rather than to the user. */
  readonly certificateName: undefined = undefined;
  exchange: Exchange | undefined = undefined;
  protected readonly context: HttpCallOptions;
  protected readonly startedMs: number;
  readonly #deadline: Timer | undefined;
  /** Saved because Node detaches the socket from a request whose body is abandoned. */
  readonly connection: Client;

  constructor(options: HttpCallOptions) {
    super(options.registration.counts);
    const { registration, request, clock } = options;
    this.context = options;
    this.connection = getClient(request.socket);
    this.path = registration.method.path;
    this.isStream = registration.kind !== "unary";
    this.isOpenEnded = registration.kind !== "unary" || registration.isOpenEnded === true;
    this.startedMs = clock.monotonicMs();
    const timeout = request.headers["grpc-timeout"];
    const timeoutMs = typeof timeout === "string" ? parseTimeoutMs(timeout) : undefined;
    if (timeoutMs !== undefined) {
      this.deadlineMs = this.startedMs + timeoutMs;
      this.#deadline = clock.setTimer(timeoutMs, () => this.onDeadline());
    }
    this.counts.started += 1;
  }

  get peer(): string {
    return this.connection.address;
  }

  get client(): CallClient {
    return this.connection.withoutCertificate;
  }

  get(key: string): string | undefined {
    const { headers } = this.context.request;
    const value =
      headers[METADATA_PREFIX + key] ?? (key === "authorization" ? headers[key] : undefined);
    return typeof value === "string" ? value : value?.[0];
  }

  setHeader(): void {
    return undefined;
  }

  setTrailer(): void {
    return undefined;
  }

  sendInitialMetadata(): void {
    return undefined;
  }

  abortNow(status: RpcError): void {
    this.cancel(status, this.context.onAbort);
  }

  override get readBytesMax(): number {
    return super.readBytesMax / RESPONSE_COPIES;
  }

  override reserve(bytes: number, certainBytes = 0): void {
    super.reserve(bytes * RESPONSE_COPIES, certainBytes * RESPONSE_COPIES);
  }

  /** Called with the wire size of each message before the message is written. */
  sending(bytes: number, content?: unknown): void {
    this.meter?.sent(bytes, content);
    if (this.isOpen) this.reservation?.markSending(bytes * RESPONSE_COPIES);
  }

  /** Called when the response is complete or its connection has closed. */
  responseClosed(): void {
    this.onCanceled();
    this.reservation?.release();
  }

  protected openReservation(reads: ReadAdmission): Reservation {
    return reads.open(this.connection, this.context.delivery, this.isStream);
  }

  protected onClosed(): void {
    this.#deadline?.cancel();
  }
}
