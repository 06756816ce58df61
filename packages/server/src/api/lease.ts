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
import { getCredentials, unaryWithHeader } from "./caller-scope.ts";

/** The TTL returned for a lease that does not exist. */
const UNKNOWN_TTL = -1;

export function leaseMethods(member: MemberInterface): MethodRegistration[] {
  const headers = new ResponseHeaders(member);
  const handle = unaryWithHeader(member);
  return [
    handle(Lease.leaseGrant, (scoped, request) => scoped.leaseGrant(request)),
    handle(Lease.leaseRevoke, (scoped, request) => scoped.leaseRevoke(request)),
    handle(Lease.leaseTimeToLive, timeToLive),
    handle(Lease.leaseLeases, (scoped) => scoped.leaseLeases()),
    bidi(
      Lease.leaseKeepAlive,
      (call, sink) =>
        new KeepAliveStream(member.withCredentials(getCredentials(call)), headers, sink),
    ),
  ];
}

async function timeToLive(
  member: MemberInterface,
  request: LeaseTimeToLiveRequest,
): Promise<LeaseTimeToLiveResponse> {
  try {
    return await member.leaseTimeToLive(request);
  } catch (error) {
    if (!(error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound))) throw error;
    return LeaseTimeToLiveResponse.create({ ID: request.ID, TTL: UNKNOWN_TTL });
  }
}
