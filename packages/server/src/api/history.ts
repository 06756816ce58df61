import { History } from "@kvorum/proto";
import type { MemberPort } from "../member/ports.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { Headers } from "./header.ts";
import { admitScan } from "./admission.ts";
import { type ResponseStream, serverStreamFor, unaryFor } from "./caller-scope.ts";
import { requireClusterSupport } from "./cluster-support.ts";
import { untilWritable } from "./until-writable.ts";

/** The `kvorumpb.History` service, a Kvorum extension. */
export function historyMethods(member: MemberPort): MethodRegistration[] {
  const headers = new Headers(member);
  const { complete } = headers;
  return [
    serverStreamFor(member, History.changes, (scoped, request, stream) =>
      sendAll(scoped.history.changes(request), headers, stream),
    ),
    serverStreamFor(member, History.rangeAt, (scoped, request, stream) =>
      sendAll(scoped.history.rangeAt(request), headers, stream),
    ),
    unaryFor(
      member,
      History.revisionAt,
      (scoped, request) => scoped.history.revisionAt(request),
      complete,
    ),
    unaryFor(
      member,
      History.purge,
      async (scoped, request) => {
        // A member on an older release would skip the purge and, once upgraded, retain the purged versions.
        await requireClusterSupport("historyPurge", "history", scoped);
        return scoped.history.purge(request);
      },
      complete,
    ),
    serverStreamFor(member, History.erase, async (scoped, request, { call, sink }) => {
      // There is only one short response per member, so flow control is unnecessary.
      for await (const response of scoped.history.erase(request)) {
        if (call.isCanceled) return;
        sink.write(complete(response));
      }
      sink.end();
    }),
  ];
}

async function sendAll<Response extends Parameters<Headers["completeExisting"]>[0]>(
  responses: AsyncIterable<Response>,
  headers: Headers,
  { call, sink }: ResponseStream<Response>,
): Promise<void> {
  await admitScan(call);
  for await (const response of responses) {
    if (!sink.write(headers.completeExisting(response))) await untilWritable(call, sink);
    if (call.isCanceled) return;
  }
  sink.end();
}
