import {
  EtcdError,
  EtcdErrors,
  Lease,
  LeaseTimeToLiveResponse,
  type LeaseTimeToLiveRequest,
} from "@kvorum/proto";
import type { MemberPort } from "../member/ports.ts";
import { bidi, type MethodRegistration } from "../rpc/service.ts";
import { Headers } from "./header.ts";
import { KeepAliveStream } from "./keep-alive-stream.ts";
import { credentialsOf, unaryFor } from "./caller-scope.ts";

/** The TTL returned for a lease that does not exist. */
const UNKNOWN_TTL = -1;

export function leaseMethods(member: MemberPort): MethodRegistration[] {
  const headers = new Headers(member);
  const { complete } = headers;
  return [
    unaryFor(member, Lease.leaseGrant, (scoped, request) => scoped.leaseGrant(request), complete),
    unaryFor(member, Lease.leaseRevoke, (scoped, request) => scoped.leaseRevoke(request), complete),
    unaryFor(member, Lease.leaseTimeToLive, timeToLive, complete),
    unaryFor(member, Lease.leaseLeases, (scoped) => scoped.leaseLeases(), complete),
    bidi(
      Lease.leaseKeepAlive,
      (call, sink) => new KeepAliveStream(member.as(credentialsOf(call)), headers, sink),
    ),
  ];
}

function isUnknownLease(error: unknown): boolean {
  return error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
}

async function timeToLive(
  member: MemberPort,
  request: LeaseTimeToLiveRequest,
): Promise<LeaseTimeToLiveResponse> {
  try {
    return await member.leaseTimeToLive(request);
  } catch (error) {
    if (!isUnknownLease(error)) throw error;
    return LeaseTimeToLiveResponse.create({ ID: request.ID, TTL: UNKNOWN_TTL });
  }
}
