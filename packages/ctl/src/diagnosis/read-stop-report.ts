/** Asks a member on this host whether the quorum can spare it, which needs no credentials. */
import { DIAGNOSIS_PATH, type StopReport } from "@kvorum/proto";
import { tlsOptions } from "../connection/client-options.ts";
import { parseJson } from "../plain-json.ts";
import type { Session } from "../session/session.ts";
import { requestPage } from "./member-http.ts";
import { valueOf } from "./observations.ts";

function parseReport(text: string): StopReport | undefined {
  const report = parseJson(text) as StopReport | null | undefined;
  return typeof report?.remaining === "number" ? report : undefined;
}

/** Resolves to undefined unless one of the endpoints is that member, on this host. */
export async function readStopReport(
  { endpoints, flags }: Session,
  name: string,
  isWaiting: boolean,
): Promise<StopReport | undefined> {
  const options = {
    tls: await tlsOptions(flags),
    timeoutMs: flags.milliseconds("command-timeout"),
  };
  const path = `${DIAGNOSIS_PATH}?stop=${encodeURIComponent(name)}${isWaiting ? "&wait" : ""}`;
  const pages = await Promise.all(
    endpoints.map((endpoint) => requestPage(endpoint, path, options)),
  );
  return pages.flatMap((page) => parseReport(valueOf(page)?.text ?? "") ?? [])[0];
}
