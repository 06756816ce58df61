/**
 * Serves `LocalReport`. The gRPC API cannot describe a member that has no quorum: a password yields a token only
 * through the log, and a restarted member serves no gRPC until it is ready. This endpoint checks credentials against
 * the member's own state, which may be stale, so it issues no token and reveals only what `Status` and `MemberList` do.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  DIAGNOSIS_PATH,
  EtcdErrors,
  isLoopbackHost,
  type LocalReport,
  type MemberDetails,
  MemberListResponse,
  ResponseHeader,
  StatusResponse,
  type StopReport,
} from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { withTimeout } from "../../base/env/with-timeout.ts";
import { toError } from "../../base/lib/error-code.ts";
import type { MemberInterface, PeerRequests } from "../../member/interfaces.ts";
import { isFromBrowser } from "../../transport/rpc/browser-request.ts";
import { sendResponse } from "../../transport/rpc/http1-response.ts";
import type { PathHandler } from "./client-http.ts";
import { identifyCaller, loginFailureStatus, type RequestCallerOptions } from "./request-caller.ts";
import { toStopReport } from "./stop-report.ts";

/** Leaves time for the response within kvorumctl's default timeout. */
const READ_TIMEOUT_MS = 3_000;
const PEER_TIMEOUT_MS = 4_000;

export interface DiagnosisOptions extends RequestCallerOptions {
  /** Must have all permissions. */
  readonly member: MemberInterface;
  readonly clock: Clock;
  readonly getDetails: () => MemberDetails;
  readonly isReady: () => boolean;
  readonly getPeer: (id: bigint) => Pick<PeerRequests, "diagnose"> | undefined;
}

class RelayError extends Error {}

function isFromOwnHost({ socket: { remoteAddress, localAddress } }: IncomingMessage): boolean {
  return (
    remoteAddress !== undefined && (remoteAddress === localAddress || isLoopbackHost(remoteAddress))
  );
}

export class DiagnosisHandler implements PathHandler {
  readonly #options: DiagnosisOptions;
  #stopWaitMs: number | undefined;

  constructor(options: DiagnosisOptions) {
    this.#options = options;
  }

  handles(path: string): boolean {
    return path === DIAGNOSIS_PATH;
  }

  serve(_path: string, request: IncomingMessage, response: ServerResponse): void {
    request.resume();
    const respond = (status: number, body: object): void => {
      // A member that is not ready admits a connection for this request only.
      const headers = { "content-type": "application/json", connection: "close" };
      sendResponse(response, status, headers, JSON.stringify(body));
    };
    if (request.method !== "GET") return respond(405, { error: "Method Not Allowed" });
    this.#handle(request).then(
      (report) => respond(200, report),
      (error: unknown) => respond(httpStatus(error), { error: toError(error).message }),
    );
  }

  stop(): void {}

  async #handle(request: IncomingMessage): Promise<LocalReport | StopReport> {
    const query = new URLSearchParams(request.url?.split("?")[1]);
    // The audit log takes a success for an accepted password, so credentials are never ignored.
    if (
      query.has("stop") &&
      isFromOwnHost(request) &&
      !isFromBrowser(request) &&
      request.headers.authorization === undefined
    ) {
      return this.#reportStop(query);
    }
    await identifyCaller(request, this.#options);
    return this.#query(query);
  }

  async #reportStop(query: URLSearchParams): Promise<StopReport> {
    const { member, clock } = this.#options;
    const members = await member.memberList(false);
    const names = [members.find(({ ID }) => ID === member.id)?.name, member.id.toString(16)];
    if (!names.includes(query.get("stop")!)) throw new RelayError("this is another member");
    if (query.has("wait")) this.#stopWaitMs = clock.monotonicMs();
    const reports = members
      .filter(({ ID, isLearner }) => !isLearner || ID === member.id)
      .map(
        async ({ ID }) =>
          [ID, await (ID === member.id ? this.report(true) : this.#askPeer(ID))] as const,
      );
    return toStopReport(member.id, members, new Map(await Promise.all(reports)));
  }

  #askPeer(id: bigint): Promise<LocalReport | undefined> {
    const { clock, getPeer } = this.#options;
    const report = Promise.resolve(getPeer(id)?.diagnose()).catch(() => undefined);
    return withTimeout(clock, PEER_TIMEOUT_MS, report, () => undefined);
  }

  /** With `member`, relays that member's report to a client that cannot reach it. */
  async #query(query: URLSearchParams): Promise<LocalReport> {
    const { member, getPeer } = this.#options;
    const hexId = query.get("member");
    if (hexId === null || hexId === member.id.toString(16)) {
      return this.report(query.get("read") !== "false");
    }
    const peer = /^[\da-f]{1,16}$/.test(hexId) ? getPeer(BigInt(`0x${hexId}`)) : undefined;
    if (peer === undefined) throw new RelayError("no such member");
    return peer.diagnose().catch((error: unknown) => {
      throw new RelayError(toError(error).message);
    });
  }

  /** Reads first, so that the links in the report reflect a fault that made the read time out. */
  async report(shouldRead: boolean): Promise<LocalReport> {
    const { member, clock, getDetails, isReady } = this.#options;
    const read = shouldRead ? this.#read() : Promise.resolve(undefined);
    const [readError] = await Promise.all([read, member.checkHealth()]);
    const members = await member.memberList(false);
    const { clusterId, memberId, raftTerm } = member.headerFields();
    const revision = member.currentRevision;
    const header = ResponseHeader.create({ clusterId, memberId, raftTerm, revision });
    const toBase64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
    return {
      status: toBase64(StatusResponse.encode({ ...member.status(), header })),
      memberList: toBase64(MemberListResponse.encode({ header, members })),
      details: getDetails(),
      isReady: isReady(),
      ...(readError !== undefined && { readError }),
      ...(this.#stopWaitMs !== undefined && {
        stopWaitAgeMs: clock.monotonicMs() - this.#stopWaitMs,
      }),
    };
  }

  /** Resolves to the reason why a linearizable read fails, or to undefined if it succeeds. */
  #read(): Promise<string | undefined> {
    const { member, clock } = this.#options;
    if (member.leaderId === 0n) return Promise.resolve(EtcdErrors.noLeader.message);
    const failure = member.memberList(true).then(
      () => undefined,
      (error: unknown) => toError(error).message,
    );
    return withTimeout(clock, READ_TIMEOUT_MS, failure, () => "no response");
  }
}

function httpStatus(error: unknown): number {
  return error instanceof RelayError ? 502 : loginFailureStatus(error);
}
