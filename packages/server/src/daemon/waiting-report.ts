/** The health endpoints of a member that `--auto-join` or an outdated peer keeps from serving: it is live, and says why it is not ready. */
import type { RequestListener } from "node:http";
import { DIAGNOSIS_PATH, type WaitingReport } from "@kvorum/proto";
import { sendResponse } from "../transport/rpc/http1-response.ts";

export type WaitReason = () => string | undefined;

/** Passes requests to `next` while there is no reason to wait. Without `next`, the member is still starting. */
export function reportWaiting(getReason: WaitReason, next?: RequestListener): RequestListener {
  return (request, response) => {
    const waiting = getReason();
    if (waiting === undefined && next !== undefined) return next(request, response);
    const reason = waiting ?? "the member is starting";
    const path = request.url?.split("?", 1)[0];
    const respond = (status: number, type: string, body: string): void =>
      // A connection that stayed open would keep getting this report once the member serves.
      sendResponse(response, status, { "content-type": type, connection: "close" }, body);
    const text = "text/plain; charset=utf-8";
    request.resume();
    if (path === "/livez") return respond(200, text, "ok\n");
    if (path === "/health") return respond(503, text, JSON.stringify({ health: "false", reason }));
    if (path !== DIAGNOSIS_PATH) return respond(503, text, `[-]startup failed: ${reason}\n`);
    const report: WaitingReport = { waiting: reason };
    respond(503, "application/json", JSON.stringify(report));
  };
}
