import { History } from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { MethodRegistration } from "../../rpc/service.ts";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { admitScan } from "../../api/admission.ts";
import {
  type ResponseStream,
  scopedServerStream,
  unaryWithHeader,
} from "../../api/caller-scope.ts";
import { requireClusterSupport } from "../../api/cluster-support.ts";
import { waitForWritable } from "../../api/wait-for-writable.ts";

/** The `kvorumpb.History` service, a Kvorum extension. */
export function historyMethods(member: MemberInterface): MethodRegistration[] {
  const headers = new ResponseHeaders(member);
  const handle = unaryWithHeader(member);
  return [
    scopedServerStream(member, History.changes, (scoped, request, stream) =>
      sendAll(scoped.history.changes(request), headers, stream),
    ),
    scopedServerStream(member, History.rangeAt, (scoped, request, stream) =>
      sendAll(scoped.history.rangeAt(request), headers, stream),
    ),
    handle(History.revisionAt, (scoped, request) => scoped.history.revisionAt(request)),
    handle(History.purge, async (scoped, request) => {
      // A member on an older release would skip the purge and, once upgraded, retain the purged versions.
      await requireClusterSupport("history", "history", scoped);
      return scoped.history.purge(request);
    }),
    scopedServerStream(member, History.erase, async (scoped, request, { call, sink }) => {
      // There is only one short response per member, so flow control is unnecessary.
      for await (const response of scoped.history.erase(request)) {
        if (call.isCanceled) return;
        sink.write(headers.complete(response));
      }
      sink.end();
    }),
  ];
}

async function sendAll<Response extends Parameters<ResponseHeaders["completeExisting"]>[0]>(
  responses: AsyncIterable<Response>,
  headers: ResponseHeaders,
  { call, sink }: ResponseStream<Response>,
): Promise<void> {
  await admitScan(call);
  for await (const response of responses) {
    if (!sink.write(headers.completeExisting(response))) await waitForWritable(call, sink);
    if (call.isCanceled) return;
  }
  sink.end();
}
