/** Parses the headers with which a peer describes itself when it opens a stream. */
import type { IncomingMessage } from "node:http";
import type { Build } from "../../base/lib/capabilities.ts";
import { FIRST_VERSION } from "../../base/lib/version.ts";
import { HEADERS } from "./protocol.ts";

type HasHeaders = Pick<IncomingMessage, "headers">;

const URLS_MAX = 16;

/** Returns the peer's advertised URLs, omitting any that cannot be dialed. */
export function parsePeerUrls({ headers }: HasHeaders): string[] {
  const header = headers[HEADERS.peerUrls];
  const urls = typeof header === "string" ? header.split(",").slice(0, URLS_MAX) : [];
  return urls.filter((url) => /^https?:/.test(url) && URL.canParse(url));
}

/** Returns the peer's release. It appears in metrics and errors, so it must be a well-formed version. */
export function parseRelease({ headers }: HasHeaders): string {
  const version = headers[HEADERS.version];
  const isVersion =
    typeof version === "string" && /^\d{1,9}(\.\d{1,9}){2}(-[\w.]{1,20})?$/.test(version);
  return isVersion ? version : FIRST_VERSION;
}

/** The capabilities are stored in the log, so their length and characters are limited. */
export function parseBuild(request: HasHeaders): Build {
  const names = request.headers[HEADERS.capabilities];
  const isList = typeof names === "string" && /^[a-z0-9,-]{1,4096}$/.test(names);
  return { release: parseRelease(request), ...(isList && { capabilities: names.split(",") }) };
}

export function parseLeaderPriority({ headers }: HasHeaders): number {
  const priority = headers[HEADERS.leaderPriority];
  return typeof priority === "string" && /^-?\d{1,16}$/.test(priority) ? Number(priority) : 0;
}
