/**
 * Moves the clients of a member that cannot keep up (`member/health/redirector.ts`). etcd's clients have no common signal
 * for "repeat this write elsewhere", so each gets one that it already acts on, with the cause as its text:
 *
 * - The Go client repeats any call that ends as Canceled while its context is alive, on its next endpoint. The error for
 *   learners would move it too, but must match to the letter, and so could not name the cause.
 * - jetcd never repeats a failed write, but grpc-java repeats a stream that a GOAWAY has refused.
 * - The Go client never repeats a server stream such as RangeStream, but grpc-go does so once if it was refused. The GOAWAY
 *   takes this member out of the client's rotation meanwhile.
 * - Watches and renewals of the Go client, and all other clients, get Unavailable.
 */
import { findMethod, GrpcCode, Maintenance } from "@kvorum/proto";
import type { Clock } from "../base/env/env.ts";
import { forEachSliced } from "../base/lib/for-each-sliced.ts";
import type { MemberInterface } from "../member/interfaces.ts";
import type { RedirectError } from "../base/lib/redirect-error.ts";
import type { Call, Interceptor } from "../transport/rpc/service.ts";
import { Redirection, RpcError } from "../transport/rpc/status.ts";

export function toRedirection({ code, message, reason }: RedirectError, call: Call): RpcError {
  const agent = call.get("user-agent") ?? "";
  if (agent.includes("grpc-java")) return new Redirection(GrpcCode.Unavailable, reason, "refuse");
  // `snapshot save` would retry Unavailable on its only endpoint, instead of naming another member.
  if (call.path === Maintenance.snapshot.path)
    return new RpcError(GrpcCode.FailedPrecondition, reason);
  const isGoClient = agent.includes("grpc-go") && call.get("client-api-version") !== undefined;
  if (!isGoClient) return new RpcError(code, message);
  const method = findMethod(call.path);
  if (call.isStream && method?.requestStream === false)
    return new Redirection(GrpcCode.Unavailable, reason, "refuse");
  // A watch logs in without a deadline. It repeats Unavailable forever, but ends after a hundred times Canceled.
  const isLogin = method?.options.traffic === "login";
  const isRepeated = call.isStream || (isLogin && call.deadlineMs === Infinity);
  return new Redirection(isRepeated ? GrpcCode.Unavailable : GrpcCode.Canceled, reason, "drain");
}

/** Redirects the calls that wait for events. All others are redirected when they need the log or a read index. */
export function redirectGuard(member: MemberInterface, clock: Clock): Interceptor {
  const openEndedCalls = new Set<Call>();
  const isAffected = ({ path, isStream }: Call): boolean => {
    const traffic = findMethod(path)?.options.traffic;
    // A follower forwards renewals without applying anything.
    if (traffic === "renewal") return member.leaderId === 0n;
    return traffic === "watch" || !isStream;
  };
  member.onRedirect((error) => {
    const affected = [...openEndedCalls].filter(isAffected);
    for (const call of affected) openEndedCalls.delete(call);
    forEachSliced(clock, affected, (call) => call.abort(toRedirection(error, call)));
  });
  return {
    begin(call) {
      if (!call.isOpenEnded) return;
      const error = member.redirectError;
      if (error !== undefined && isAffected(call)) throw error;
      openEndedCalls.add(call);
    },
    end(call) {
      if (call.isOpenEnded) openEndedCalls.delete(call);
    },
  };
}
