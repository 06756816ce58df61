import { History } from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { MethodRegistration } from "../../transport/rpc/service.ts";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { admitScan } from "../../api/admission.ts";
import {
  type ResponseStream,
  scopedServerStream,
  unaryWithHeader,
} from "../../api/caller-scope.ts";
import { waitForWritable } from "../../api/wait-for-writable.ts";
import { completePurge } from "./complete-purge.ts";
import type { ErasureService } from "./erasure-service.ts";
import type { HistoryService } from "./history-service.ts";

export interface HistoryServices {
  readonly service: HistoryService;
  readonly erasure: ErasureService;
}

/** The `kvorumpb.History` service. */
export function historyMethods(
  member: MemberInterface,
  { service, erasure }: HistoryServices,
): MethodRegistration[] {
  const headers = new ResponseHeaders(member);
  const handle = unaryWithHeader(member);
  return [
    scopedServerStream(member, History.changes, (scoped, request, stream) =>
      sendAll(service.changes(request, scoped.getCaller), headers, stream),
    ),
    scopedServerStream(member, History.rangeAt, (scoped, request, stream) =>
      sendAll(service.rangeAt(request, scoped.getCaller), headers, stream),
    ),
    handle(History.revisionAt, (scoped, request) => service.revisionAt(request, scoped.getCaller)),
    handle(History.purge, async (scoped, request) => {
      await scoped.requireExtension("history");
      return completePurge(service, erasure, request, scoped.getCaller);
    }),
    scopedServerStream(member, History.erase, async (scoped, request, { call, sink }) => {
      scoped.checkRoot();
      // There is only one short response per member, so flow control is unnecessary.
      for await (const response of erasure.eraseAll(request, scoped.getCaller)) {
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
