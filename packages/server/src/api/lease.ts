import {
  EtcdError,
  EtcdErrors,
  Lease,
  LeaseTimeToLiveResponse,
  type LeaseTimeToLiveRequest,
} from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import { bidi, type MethodRegistration } from "../rpc/service.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { KeepAliveStream } from "./keep-alive-stream.ts";
import { getCredentials, scopedUnary } from "./caller-scope.ts";

/** The TTL returned for a lease that does not exist. */
const UNKNOWN_TTL = -1;

export function leaseMethods(member: MemberInterface): MethodRegistration[] {
  const headers = new ResponseHeaders(member);
  const { complete } = headers;
  return [
    scopedUnary(
      member,
      Lease.leaseGrant,
      (scoped, request) => scoped.leaseGrant(request),
      complete,
    ),
    scopedUnary(
      member,
      Lease.leaseRevoke,
      (scoped, request) => scoped.leaseRevoke(request),
      complete,
    ),
    scopedUnary(member, Lease.leaseTimeToLive, timeToLive, complete),
    scopedUnary(member, Lease.leaseLeases, (scoped) => scoped.leaseLeases(), complete),
    bidi(
      Lease.leaseKeepAlive,
      (call, sink) =>
        new KeepAliveStream(member.withCredentials(getCredentials(call)), headers, sink),
    ),
  ];
}

function isUnknownLease(error: unknown): boolean {
  return error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
}

async function timeToLive(
  member: MemberInterface,
  request: LeaseTimeToLiveRequest,
): Promise<LeaseTimeToLiveResponse> {
  try {
    return await member.leaseTimeToLive(request);
  } catch (error) {
    if (!isUnknownLease(error)) throw error;
    return LeaseTimeToLiveResponse.create({ ID: request.ID, TTL: UNKNOWN_TTL });
  }
}
